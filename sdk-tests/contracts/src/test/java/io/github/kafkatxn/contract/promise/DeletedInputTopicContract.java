package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The input topic is deleted, or deleted and created again with the same name. */
abstract class DeletedInputTopicContract extends PromiseFixture {

    /** The other topic does not have to wait for the records of the deleted one, which can never be committed. */
    @ParameterizedTest
    @MethodSource("kindsAndProtocols")
    @Tag("exhaustive")
    void aDeletedInputTopicDoesNotStopTheApplication(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(1);
        Topics other = topics(1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch deleted = new CountDownLatch(1);
        feed(other, 0, 10);

        Application application = start(impatient(kind, topics, protocol)
                .consumerProperty("max.poll.interval.ms", 300_000)
                .on(topics.input(), topics.copy())
                .on(other.input(), other.copyHeldAt("0:0003", transforming, deleted)));
        await(transforming);
        feed(topics, 0, 10);
        probe().deleteTopic(other.in());
        deleted.countDown();

        assertExactlyOnce(topics);
        assertThat(probe().committedValues(other.out())).doesNotHaveDuplicates();
        assertThat(application.stopMessage()).isEmpty();
    }

    /** The committed offsets of the old topic would skip records of the new one. */
    @ParameterizedTest
    @MethodSource("kindsAndProtocols")
    @Tag("exhaustive")
    void allRecordsOfARecreatedInputTopicAreProcessed(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(1);
        Topics other = topics(1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch recreated = new CountDownLatch(1);
        List<String> old = feedTenAndForget(topics);

        start(impatient(kind, topics, protocol)
                .on(topics.input(), topics.copyHeldAt("0:0003", transforming, recreated))
                .on(other.input(), other.copy()));
        await(transforming);
        feed(other, 0, 10);
        probe().deleteTopic(topics.in());
        createInputAgain(topics);
        recreated.countDown();

        assertEveryNewRecord(topics, old);
        awaitLagZero(topics);
        awaitOther(topics, other);
    }

    @ParameterizedTest
    @MethodSource("kindsAndProtocols")
    @Tag("exhaustive")
    void allRecordsOfAnInputTopicThatIsRecreatedLaterAreProcessed(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(1);
        Topics other = topics(1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch deleted = new CountDownLatch(1);
        List<String> old = feedTenAndForget(topics);

        start(impatient(kind, topics, protocol)
                .on(topics.input(), topics.copyHeldAt("0:0003", transforming, deleted))
                .on(other.input(), other.copy()));
        await(transforming);
        probe().deleteTopic(topics.in());
        deleted.countDown();
        feed(other, 0, 10);
        awaitOther(topics, other);
        createInputAgain(topics);

        assertEveryNewRecord(topics, old);
    }

    /** A transaction learns of the deletion only when its offsets have waited for the call timeout. */
    private Setup impatient(ApplicationKind kind, Topics topics, Protocol protocol) {
        return settings(kind, topics, protocol).loopCallTimeout(Duration.ofSeconds(2));
    }

    /** The records are deleted with their topic, so their outputs may be missing. */
    private List<String> feedTenAndForget(Topics topics) {
        feed(topics, 0, 10);
        List<String> old = List.copyOf(topics.fed());
        topics.fed().clear();
        return old;
    }

    /** Some of the old records may have outputs, but only once. */
    private void assertEveryNewRecord(Topics topics, List<String> old) {
        eventually("every record of the new topic")
                .untilAsserted(
                        () -> assertThat(probe().committedValues(topics.out())).containsAll(topics.fed()));
        List<String> all = new ArrayList<>(probe().committedValues(topics.out()));
        assertThat(all).doesNotHaveDuplicates();
        all.removeAll(old);
        assertThat(all).containsExactlyElementsOf(topics.fed());
    }

    private void awaitOther(Topics topics, Topics other) {
        eventually("the other topic").until(() -> probe().lag(topics.group(), other.in()) == 0);
        assertEachOnce(other);
    }
}
