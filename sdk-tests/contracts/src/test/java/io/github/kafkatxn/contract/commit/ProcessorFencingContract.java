package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Another producer initialises a transactional id of the processor. The processor creates a new producer with this id
 * and continues. If two running instances have the same name, one of them stops.
 */
public abstract class ProcessorFencingContract extends ProcessorFixture {

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aFencedProducerIsReplaced(int producer) {
        Topics topics = topics();
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch fenced = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, newestProtocol(), events))
                .instance("a")
                .on(topics.input(), topics.copyHeldAt("1:0005", transforming, fenced)));
        feed(topics, 1, 10);
        await(transforming);
        fence(transactionalId(topics, producer));
        fenced.countDown();
        // The producers take turns.
        for (int i = 0; i < 4; i++) {
            feed(topics, 0, 10);
            awaitLagZero(topics);
        }

        assertExactlyOnce(topics);
        List<String> expected = usedIds(topics).stream()
                .filter(transactionalId(topics, producer)::equals)
                .toList();
        eventually("a new producer").until(() -> events.recreated().size() >= expected.size());
        assertThat(events.recreated()).hasSameElementsAs(expected);
        assertThat(processor.stopReason()).isEmpty();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    @Test
    void bothProducersAreReplacedIfTheyAreFencedOnAnIdleTopic() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        start(withLongTimeouts(settings(topics, newestProtocol(), events))
                .instance("a")
                .on(topics.input(), topics.copy()));
        feed(topics, 0, 1);
        awaitLagZero(topics);

        fence(transactionalId(topics, 0));
        fence(transactionalId(topics, 1));
        for (int i = 0; i < 4; i++) {
            feed(topics, 0, 10);
            awaitLagZero(topics);
        }

        assertExactlyOnce(topics);
        eventually("the new producers")
                .until(() -> events.recreated().size() >= usedIds(topics).size());
        assertThat(events.recreated()).containsExactlyInAnyOrderElementsOf(usedIds(topics));
    }

    @ParameterizedTest
    @CsvSource({"'', eu-0, -eu, 0", "'', eu/0, /eu, 0", "'', a%2Fb, '', a/b", "/a, b, '', a/b"})
    void instancesOfDifferentGroupsHaveDifferentTransactionalIds(
            String firstSuffix, String firstInstance, String secondSuffix, String secondInstance) {
        String group = unique("payments");
        Set<String> first = transactionalIds(group + firstSuffix, firstInstance);
        Set<String> second = transactionalIds(group + secondSuffix, secondInstance);

        assertThat(first).isNotEmpty().doesNotContainAnyElementsOf(second);
        assertThat(second).isNotEmpty();
    }

    private Set<String> transactionalIds(String group, String instance) {
        Topics topics = new Topics(group, topic("in", 1), topic("out", 1), topic("dead", 1), 1);
        ProcessorEvents events = new ProcessorEvents();
        start(settings(topics, newestProtocol(), events).instance(instance).on(topics.input(), topics.copy()));
        for (int i = 0; i < 3; i++) {
            feed(topics, 0, 1);
            assertCopied(topics);
        }
        closeProcessors();
        return events.transactionalIds();
    }

    /** With one replica, the second producer has no turn, so it never learns that it is fenced. */
    private List<String> usedIds(Topics topics) {
        return target().replicas() == 1
                ? List.of(transactionalId(topics, 0))
                : List.of(transactionalId(topics, 0), transactionalId(topics, 1));
    }

    private static String transactionalId(Topics topics, int producer) {
        return topics.group() + "/a/0/" + producer;
    }
}
