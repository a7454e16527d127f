package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.deadletter.LetterFilter.all;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.entry;

import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.deadletter.LetterHint.Kind;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

/** {@link DeadLetters} names the mistakes of its caller, and can show a result before it changes anything. */
abstract class LetterHintsContract extends KafkaFixture {

    @Test
    void aMisspeltGroupLearnsWhichGroupsHaveLetters() {
        LetterTopics topics = new LetterTopics(target(), probe(), 1);
        topics.fill(2);
        DeadLetters misspelt = topics.builder(topics.group + "s").build();

        var counts = misspelt.count(all());

        assertThat(counts.total()).isZero();
        assertThat(counts.problems().count()).isZero();
        assertHint(counts.hints(), Kind.UNKNOWN_GROUP, "neither offsets nor dead letters", "there: " + topics.group);
        assertThat(misspelt.list(all(), null, 10).hints()).isEqualTo(counts.hints());
        assertThat(misspelt.discard(all()).hints()).isEqualTo(counts.hints());

        commit(topics.group + "s", topics.retry);
        assertThat(misspelt.count(all()).hints()).isEmpty();
        DeadLetters letters = topics.builder().build();
        assertThat(letters.discard(all()).count()).isEqualTo(2);
        assertThat(letters.count(all()).hints()).isEmpty();
    }

    @Test
    void aFilterThatSelectsNothingNamesWhatExists() {
        LetterTopics topics = new LetterTopics(target(), probe(), 1);
        topics.write(List.of(
                topics.letter("1", "orders", topics.group, "shop.NoAccount"),
                topics.letter("2", "refunds", topics.group, "shop.Closed"),
                topics.letter("3", "refunds", topics.group, "shop.Closed"),
                topics.letter("4", "other", "other", "other.Failure")));
        DeadLetters letters = topics.builder().build();

        assertHint(
                letters.count(all().exception("NoAccount")).hints(),
                Kind.NO_MATCH,
                "exceptions: shop.Closed, shop.NoAccount;",
                "topics: refunds, orders");
        assertThat(letters.count(all().exception("shop.Closed")).hints()).isEmpty();
        assertThat(letters.count(all()).byInputTopic()).containsExactly(entry("refunds", 2L), entry("orders", 1L));
    }

    @Test
    void aReplayWarnsUnlessTheGroupReadsItsTarget() {
        LetterTopics topics = new LetterTopics(target(), probe(), 1);
        var in = Topic.of(topic("in", 1), Serdes::String, Serdes::String);
        String replays = topic("replays", 1);
        topics.fill(1);
        DeadLetters toRetries = topics.builder().build();
        DeadLetters toReplays = topics.builder().replayTopic(replays).build().dryRun();
        commit(topics.group, topics.retry);

        assertThat(toRetries.dryRun().replay(all()).hints()).isEmpty();
        assertHint(toReplays.replay(all()).hints(), Kind.UNCONFIRMED_TARGET, replays, topics.retry, "start it first");
        assertHint(toReplays.replay(all()).hints(), Kind.UNCONFIRMED_TARGET, "needs replayTopic(\"" + replays + "\")");

        // The new version reads the replay topic. It has dropped the retry topic, whose offset remains.
        try (var processor = ExactlyOnceProcessor.builder(
                        target().clientConfig().get("bootstrap.servers").toString(), topics.group)
                .deadLetterTopic(topics.dead)
                .replayTopic(replays)
                .on(in, (record, outputs) -> {})
                .build()) {
            processor.start();
            eventually("the assignment").until(() -> processor.status().size() == 2);

            assertThat(toReplays.replay(all()).hints()).isEmpty();
            var handled = toRetries.replay(all());
            assertThat(handled.count()).isOne();
            assertThat(handled.problems().count()).isZero();
            assertHint(handled.hints(), Kind.UNCONFIRMED_TARGET, topics.retry, "does not read it");
        }
    }

    @Test
    void aDryRunHasTheResultOfTheCallAndChangesNothing() {
        LetterTopics topics = new LetterTopics(target(), probe(), 1);
        String in = topic("in", 1);
        topics.write(List.of(
                topics.letter("1", in, topics.group, "E"),
                topics.letter("2", unique("missing"), topics.group, "E"),
                topics.letter("3", in, topics.group, "E")));
        List<String> inputs = new ArrayList<>();
        topics.builder().build().visit(all(), letter -> inputs.add(letter.inputTopic()) && inputs.size() < 2);
        DeadLetters letters = topics.builder().inputTopics(inputs).build();

        var plan = letters.dryRun().replayToInputTopics(all());

        assertThat(inputs).hasSize(2);
        assertThat(plan.count()).isEqualTo(2);
        assertThat(plan.problems().count()).isOne();
        assertThat(letters.dryRun().discard(all()).count()).isEqualTo(3);
        assertThatIllegalStateException().isThrownBy(letters.dryRun()::acceptLostState);
        assertThat(probe().committedValues(in)).isEmpty();
        assertThat(ClusterProbe.get(probe().admin().listTopics().names())).doesNotContain(topics.state);
        assertThat(letters.replayToInputTopics(all())).isEqualTo(plan);
    }

    private void commit(String group, String topic) {
        var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
        ClusterProbe.get(
                probe().admin().alterConsumerGroupOffsets(group, offsets).all());
    }

    private static void assertHint(List<LetterHint> hints, Kind kind, String... parts) {
        assertThat(hints).singleElement().satisfies(hint -> {
            assertThat(hint.kind()).isEqualTo(kind);
            assertThat(hint.message()).contains(parts);
        });
    }
}
