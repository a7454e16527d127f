package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.function.IntSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two or three instances run the guide's program with its recipe for bad records. A seed draws their settings, their
 * legal habits, and the faults. Each input must have one output, in order. Only bad inputs may have letters, and no
 * instance may stop. {@code -Dsimulation.seed=N} repeats the random choices, but not the timing of the threads.
 */
@Timeout(300)
class RandomPollsTest {
    private static final List<String> INPUTS = List.of(RandomPayer.ORDERS, RandomPayer.MORE_ORDERS);

    /** Four seeds in a row have each kind of assignment, and both transaction versions. */
    static LongStream fewSeeds() {
        return Seeds.upTo(4);
    }

    static LongStream manySeeds() {
        return Seeds.upTo(24);
    }

    @ParameterizedTest
    @MethodSource("fewSeeds")
    void eachInputHasOneOutputAmongQuickFaults(long seed) throws Exception {
        run(seed, false, 60);
    }

    @ParameterizedTest
    @MethodSource("manySeeds")
    @Tag("nightly")
    void eachInputHasOneOutputAmongStallsAndTimeouts(long seed) throws Exception {
        run(seed, true, 200);
    }

    private static void run(long seed, boolean slow, int rounds) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        RandomPayer.Program program = RandomPayer.Program.draw(seed, random, slow);
        ClusterSettings settings = threeNodes()
                .transactionVersion(1 + Math.floorMod(seed + seed / 4, 2))
                .nodeProperty("group.initial.rebalance.delay.ms", 0)
                .nodeProperty("group.consumer.session.timeout.ms", 4_000)
                .nodeProperty("transaction.abort.timed.out.transaction.cleanup.interval.ms", 300)
                .build();
        List<RandomPayer> payers = new ArrayList<>();
        try (ReferenceCluster kafka = ReferenceCluster.start(settings)) {
            INPUTS.forEach(topic -> kafka.createTopics(topic + ":" + RandomPayer.PARTITIONS));
            kafka.createTopics(RandomPayer.PAYMENTS + ":1");
            try {
                for (int number = 0; number < program.instances(); number++) {
                    payers.add(new RandomPayer(kafka.bootstrapServers(), program, number, random.split()));
                }
                feedAmongFaults(kafka, program, payers, random, rounds);
                payers.forEach(RandomPayer::calmDown);
                kafka.awaitLagZero(RandomPayer.ORDERS, Duration.ofMinutes(2), RandomPayer.ORDERS);
                if (program.twoConsumers()) {
                    kafka.awaitLagZero(RandomPayer.MORE_ORDERS, Duration.ofMinutes(2), RandomPayer.MORE_ORDERS);
                }
            } finally {
                kafka.faults().clear();
                payers.forEach(RandomPayer::requestStop);
                for (RandomPayer payer : payers) {
                    payer.awaitEnd();
                }
            }
            assertThat(payers).flatMap(RandomPayer::stops).isEmpty();
            assertOneOutputEach(kafka);
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("-Dsimulation.seed=" + seed + ", " + program + ": " + e.getMessage(), e);
        }
    }

    private static void feedAmongFaults(
            ReferenceCluster kafka,
            RandomPayer.Program program,
            List<RandomPayer> payers,
            SplittableRandom random,
            int rounds) {
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers(), "linger.ms", 0);
        PollFaults faults = new PollFaults(
                kafka, random.split(), payers.stream().map(RandomPayer::id).toList(), program.slow());
        try (var feeder = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            // A coordinator can move only after a commit has created its topic.
            kafka.produce(RandomPayer.ORDERS, null, "order");
            kafka.awaitLagZero(RandomPayer.ORDERS, Duration.ofMinutes(2), RandomPayer.ORDERS);
            for (int round = 0; round < rounds; round++) {
                for (int i = 1 + random.nextInt(program.maxPollRecords() == 1 ? 1 : 5); i > 0; i--) {
                    int kind = random.nextInt(40);
                    String value = kind == 0 ? RandomPayer.UNREADABLE : kind == 1 ? RandomPayer.REFUSED : "order";
                    String topic = INPUTS.get(program.twoConsumers() ? random.nextInt(2) : 0);
                    sent.add(feeder.send(
                            new ProducerRecord<>(topic, random.nextInt(RandomPayer.PARTITIONS), null, value)));
                }
                int event = random.nextInt(100);
                if (event < 15) {
                    faults.strike();
                } else if (event < 18) {
                    payers.get(random.nextInt(payers.size())).wakeUp();
                } else if (event < 21) {
                    kafka.produceAborted(RandomPayer.ORDERS, null, new byte[1], Map.of());
                }
                awaitTransaction(payers);
            }
            kafka.faults().clear();
            assertThat(sent).allSatisfy(each -> assertThat(each).succeedsWithin(Duration.ofMinutes(1)));
        }
    }

    private static void awaitTransaction(List<RandomPayer> payers) {
        IntSupplier ended =
                () -> payers.stream().mapToInt(RandomPayer::transactions).sum();
        int earlier = ended.getAsInt();
        eventually("a further transaction").pollInterval(Duration.ofMillis(20)).until(() -> ended.getAsInt() > earlier);
    }

    private static void assertOneOutputEach(ReferenceCluster kafka) {
        List<TopicRecord> outputs = kafka.records(RandomPayer.PAYMENTS);
        for (String topic : INPUTS) {
            List<TopicRecord> inputs = kafka.records(topic);
            for (int number = 0; number < RandomPayer.PARTITIONS; number++) {
                TopicPartition partition = new TopicPartition(topic, number);
                List<String> expected = inputs.stream()
                        .filter(input -> input.partition() == partition.partition())
                        .map(input -> partition + "@" + input.offset()
                                + (input.value().equals("order") ? " paid" : " letter"))
                        .toList();
                assertThat(outputs)
                        .filteredOn(output -> output.key().startsWith(partition + "@"))
                        .map(output -> output.key() + " " + output.value())
                        .containsExactlyElementsOf(expected);
            }
        }
    }
}
