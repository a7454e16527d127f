package io.github.kafkatxn.examples;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.examples.PayOrdersRun.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The programs of the guide pay each order once, with both group protocols. The first fault of a run meets a group
 * without offsets. {@code -Dsimulation.seed=N} repeats a run, but not the timing of its threads.
 * {@code -Dsimulation.seeds=N} draws that many new seeds.
 */
@Tag("exhaustive")
@Timeout(300)
class PayOrdersFaultsTest {
    private static final List<String> PROTOCOLS = List.of("classic", "consumer");
    private static final List<Program> PROGRAMS = List.of(Program.values());

    /** The first five need only an admin client and held responses, so they also run on Apache Kafka. */
    private enum Fault {
        FENCED,
        FENCED_IN_DOUBT,
        REBALANCE,
        INPUT_RECREATED,
        INPUT_RECREATED_AND_FENCED,
        ABORT,
        COMMIT_UNANSWERED,
        COMMIT_HIDDEN,
        COMMIT_LOST_AND_FENCED,
        RECREATE_FENCED,
        OFFSETS_UNAVAILABLE,
        RESTART;

        /** These are the limits in the Javadoc of {@code rewind}, and of the producer's topic ids. */
        boolean isAllowed(boolean hasOffsets, Program program) {
            return switch (this) {
                case INPUT_RECREATED, INPUT_RECREATED_AND_FENCED ->
                    program == Program.POLL || (hasOffsets && program == Program.OWN_POLLS);
                case REBALANCE, RESTART -> hasOffsets || program != Program.OWN_POLLS_FROM_LATEST;
                default -> true;
            };
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Writes orders, and takes a step while the response to the next such request of the producer is held. */
    private interface Hold {
        void during(ApiKeys request, int orders, Step step) throws Exception;
    }

    /** Six seeds in a row cover each pair of a protocol and a program. */
    static Stream<Arguments> runs() {
        Long seed = Long.getLong("simulation.seed");
        long first = seed != null ? seed : Integer.getInteger("simulation.seeds") != null ? System.nanoTime() : 1;
        return LongStream.range(first, first + (seed != null ? 1 : Integer.getInteger("simulation.seeds", 6)))
                .mapToObj(each -> arguments(
                        each, PROTOCOLS.get(Math.floorMod(each, 2)), PROGRAMS.get(Math.floorMod(each / 2, 3))));
    }

    @ParameterizedTest(name = "seed {0}: {1}, {2}")
    @MethodSource("runs")
    void eachOrderIsPaidOnceUnderDrawnFaults(long seed, String protocol, Program program) throws Exception {
        Random random = new Random(seed);
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        faults.removeIf(fault -> !fault.isAllowed(true, program));
        do {
            Collections.shuffle(faults, random);
        } while (!faults.getFirst().isAllowed(false, program));
        System.out.println("seed " + seed + ": " + faults);

        try (var kafka = ReferenceCluster.start()) {
            String servers = kafka.bootstrapServers();
            var run = new PayOrdersRun(servers, Map.of("bootstrap.servers", servers), protocol, program);
            try {
                run.start();
                for (Fault fault : faults) {
                    script(kafka, run, fault, 2 + random.nextInt(8));
                    run.awaitPayments();
                }
                run.assertEachOrderIsPaidOnce();
            } finally {
                kafka.faults().clear();
                run.close();
            }
        }
    }

    @Test
    void eachOrderIsPaidOnceOnApacheKafka() throws Exception {
        onApacheKafka(Map.of("consumer", Program.POLL, "classic", Program.OWN_POLLS_FROM_LATEST));
    }

    @Test
    @Tag("nightly")
    void eachOrderIsPaidOnceOnApacheKafkaWithTheOtherPrograms() throws Exception {
        onApacheKafka(Map.of("consumer", Program.OWN_POLLS_FROM_LATEST, "classic", Program.OWN_POLLS));
        onApacheKafka(Map.of("consumer", Program.OWN_POLLS, "classic", Program.POLL));
    }

    private static void onApacheKafka(Map<String, Program> programs) throws Exception {
        try (var kafka =
                ApacheKafka.builder().relayed().longBrokerSessionTimeout().start()) {
            for (String protocol : PROTOCOLS) {
                Program program = programs.get(protocol);
                var run = new PayOrdersRun(kafka.bootstrapServers(), kafka.relayedConfig(), protocol, program);
                Hold hold = (request, orders, step) -> {
                    try (var held = kafka.relay().holdResponses(request, run.id)) {
                        run.order(orders);
                        held.await();
                        step.run();
                    }
                };
                try {
                    run.start();
                    for (Fault fault : List.of(Fault.values()).subList(0, 5)) {
                        if (fault.isAllowed(true, program)) {
                            strike(run, hold, fault, 6);
                            run.awaitPayments();
                        }
                    }
                    run.assertEachOrderIsPaidOnce();
                } finally {
                    run.close();
                }
            }
        }
    }

    private static void strike(PayOrdersRun run, Hold hold, Fault fault, int orders) throws Exception {
        switch (fault) {
            case FENCED -> hold.during(ApiKeys.PRODUCE, orders, run::fence);
            case FENCED_IN_DOUBT -> hold.during(ApiKeys.END_TXN, orders, run::fence);
            case REBALANCE -> {
                hold.during(ApiKeys.PRODUCE, orders, () -> {
                    run.startInstance(run.id + "-b");
                    run.until(() -> run.members() == 2);
                });
                run.order(orders);
                run.awaitPayments();
                run.stopLastInstance();
            }
            case INPUT_RECREATED, INPUT_RECREATED_AND_FENCED ->
                hold.during(ApiKeys.PRODUCE, 1, () -> {
                    run.recreateInput();
                    run.order(200); // The old positions lie within the new topic, so no reset saves its first orders.
                    if (fault == Fault.INPUT_RECREATED_AND_FENCED) {
                        run.fence();
                    }
                });
            default -> throw new IllegalArgumentException(fault + " needs the reference cluster");
        }
    }

    private static void script(ReferenceCluster kafka, PayOrdersRun run, Fault fault, int orders) throws Exception {
        var commit = kafka.faults().on(ApiKey.END_TXN).clientId(run.id);
        var produce = kafka.faults().on(ApiKey.PRODUCE).clientId(run.id);
        Hold hold = (request, count, step) -> {
            FaultRule held = (request == ApiKeys.END_TXN ? commit : produce).holdAnswer();
            meet(run, count, held);
            step.run();
            held.release();
        };
        switch (fault) {
            case ABORT -> meet(run, orders, produce.answerWith(Errors.TRANSACTION_ABORTABLE));
            case COMMIT_UNANSWERED -> meet(run, orders, commit.dropAfterHandling());
            case COMMIT_HIDDEN ->
                meet(
                        run,
                        orders,
                        commit.changeAnswer(
                                EndTxnResponseData.class,
                                answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code())));
            case COMMIT_LOST_AND_FENCED -> {
                meet(run, orders, commit.dropBeforeHandling());
                run.fence();
            }
            case RECREATE_FENCED -> {
                var init = kafka.faults()
                        .on(ApiKey.INIT_PRODUCER_ID)
                        .clientId(run.id)
                        .times(2);
                FaultRule fenced = init.answerWith(Errors.PRODUCER_FENCED);
                meet(run, orders, commit.answerWith(Errors.PRODUCER_FENCED));
                fenced.awaitHits(2);
            }
            case OFFSETS_UNAVAILABLE ->
                hold.during(ApiKeys.PRODUCE, orders, () -> {
                    kafka.faults().on(ApiKey.OFFSET_FETCH).times(3).answerWith(Errors.COORDINATOR_NOT_AVAILABLE);
                    run.fence();
                });
            case RESTART ->
                hold.during(ApiKeys.PRODUCE, orders, () -> {
                    kafka.stopNode(0);
                    kafka.startNode(0);
                });
            default -> strike(run, hold, fault, orders);
        }
    }

    private static void meet(PayOrdersRun run, int orders, FaultRule rule) {
        run.order(orders);
        rule.awaitHit();
    }
}
