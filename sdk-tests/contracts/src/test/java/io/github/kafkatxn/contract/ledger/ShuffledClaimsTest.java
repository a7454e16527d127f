package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.Seeds;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.ShareProcessor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Other members have committed or aborted claims, and have crashed before their acknowledgements. A real processor
 * receives their jobs in rounds. The claims have another order than their jobs, so it must look them up before and
 * after its position in the ledger. {@link Seeds} explains how to repeat a run.
 */
@OnCluster(value = REFERENCE, shareVersion = 2)
class ShuffledClaimsTest extends ShareFixture {
    private static final int ROUNDS = 5;
    private static final int JOBS_PER_ROUND = 2;

    /** The outcomes of the claims that one job can have. The ledger lets at most one of them commit. */
    private static final List<List<Boolean>> HISTORIES =
            List.of(List.of(), List.of(true), List.of(false), List.of(true, false), List.of(false, false));

    private record Claim(int partition, int job, boolean commits) {}

    /** With one partition, the processor keeps its position between the rounds. With two, it often assigns anew. */
    static Stream<Arguments> runs() {
        return Seeds.upTo(2).boxed().flatMap(seed -> Stream.of(Arguments.of(1, seed), Arguments.of(2, seed)));
    }

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @ParameterizedTest(name = "{0} partitions, seed {1}")
    @MethodSource("runs")
    void eachJobHasOneOutput(int partitions, long seed) {
        List<Claim> claims = drawLedger(partitions, new Random(seed));
        String run = "-Dsimulation.seed=" + seed + " with " + claims;
        System.out.println(run);
        Topics topics = shareTopics(partitions);
        ProcessorEvents events = new ProcessorEvents();
        ShareProcessor processor =
                startShare(topics, withLongTimeouts(settings(topics)).listener(events), topics.copy());

        try (var rival = rival()) {
            List<Claim> unwritten = new ArrayList<>(claims);
            for (int round = 1; round <= ROUNDS; round++) {
                int jobs = round * JOBS_PER_ROUND;
                while (unwritten.stream().anyMatch(claim -> claim.job() < jobs)) {
                    write(unwritten.remove(0), rival, topics);
                }
                feedAll(topics, JOBS_PER_ROUND);
                whileRunning(processor, () -> events.processed() + events.droppedRedeliveries() >= jobs * partitions);
            }
        }

        probe().awaitNoOpenTransaction(topics.out());
        assertThat(cluster().records(topics.out()))
                .as("outputs of %s", run)
                .extracting(TopicRecord::value)
                .containsExactlyInAnyOrderElementsOf(topics.fed());
    }

    private static List<Claim> drawLedger(int partitions, Random random) {
        // A lookup reads to the end of the ledger. So in a random order, few rounds need an earlier offset than all
        // rounds before them. In partition 0, each round does.
        List<Claim> claims = drawClaims(0, random);
        claims.sort(Comparator.comparingInt(claim -> -(claim.job() / JOBS_PER_ROUND)));
        for (int partition = 1; partition < partitions; partition++) {
            claims.addAll(drawClaims(partition, random));
        }
        return claims;
    }

    private static List<Claim> drawClaims(int partition, Random random) {
        List<Claim> claims = new ArrayList<>();
        for (int job = 0; job < ROUNDS * JOBS_PER_ROUND; job++) {
            for (boolean commits : HISTORIES.get(random.nextInt(HISTORIES.size()))) {
                claims.add(new Claim(partition, job, commits));
            }
        }
        Collections.shuffle(claims, random);
        return claims;
    }

    private KafkaProducer<byte[], byte[]> rival() {
        Map<String, Object> config = new HashMap<>(target().adminConfig());
        config.put("transactional.id", unique("rival"));
        config.put("retry.backoff.ms", 5);
        var rival = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        rival.initTransactions();
        return rival;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit reports a failure.
    private void write(Claim claim, KafkaProducer<byte[], byte[]> rival, Topics topics) {
        byte[] value = ledger(topics).claim(topics.group(), 0, 0, claim.job());
        String output = "%d:%04d".formatted(claim.partition(), claim.job());
        rival.beginTransaction();
        rival.send(new ProducerRecord<>(ledger(topics).name(), claim.partition(), null, value));
        rival.send(new ProducerRecord<>(topics.out(), output.getBytes(UTF_8)));
        rival.flush();
        if (claim.commits()) {
            rival.commitTransaction();
        } else {
            rival.abortTransaction();
        }
    }
}
