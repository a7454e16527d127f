package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.github.kafkatxn.contract.support.OnCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.MemberDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One instance with a backlog becomes four. A poll has more work than a session of 10 s allows without a heartbeat. */
@Tag("exhaustive")
@OnCluster(OnCluster.Kind.APACHE_KAFKA)
class ScaleOutTest extends PromiseFixture {

    /** The kinds run at the same time, because they mostly wait. */
    @Test
    @Timeout(240)
    void noHealthyMemberIsExpelled() {
        var runs = ApplicationKind.exceptPoll().stream()
                .map(kind -> CompletableFuture.runAsync(() -> scaleOut(kind), OWN_THREAD))
                .toList();

        assertAll(runs.stream().map(run -> run::join));
    }

    private void scaleOut(ApplicationKind kind) {
        Topics topics = topics(12);
        feedAll(topics, 1_000);
        AtomicBoolean isSlow = new AtomicBoolean(true);
        Set<Integer> working = ConcurrentHashMap.newKeySet();
        Set<String> members = new HashSet<>();

        for (int instance : List.of(0, 1, 2, 3)) {
            start(copy(kind, topics).on(topics.input(), (record, outputs) -> {
                working.add(instance);
                if (isSlow.get()) {
                    takeTime(Duration.ofMillis(25));
                }
                topics.copy().transform(record, outputs);
            }));
            eventually("the first instance").until(() -> working.contains(0));
        }
        eventually("work for each instance of " + kind)
                .atMost(Duration.ofMinutes(2))
                .until(() -> {
                    probe().describe(topics.group()).members().forEach(member -> members.add(member.consumerId()));
                    return working.size() == 4 || members.size() > 4;
                });
        isSlow.set(false);

        assertCopied(topics);
        assertThat(probe().describe(topics.group()).members())
                .as("the members of %s", kind)
                .extracting(MemberDescription::consumerId)
                .containsAll(members)
                .hasSize(4);
    }
}
