package io.github.kafkatxn.contract.producer.poll;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The random faults of {@link RandomPollsTest}. */
final class PollFaults {
    private final ReferenceCluster kafka;
    private final SplittableRandom random;
    private final List<String> transactionalIds;

    /** Whether a fault may hold a client up until a timeout. */
    private final boolean slow;

    PollFaults(ReferenceCluster kafka, SplittableRandom random, List<String> transactionalIds, boolean slow) {
        this.kafka = kafka;
        this.random = random;
        this.transactionalIds = transactionalIds;
        this.slow = slow;
    }

    void strike() {
        int node = random.nextInt(kafka.nodes());
        switch (random.nextInt(15)) {
            case 0 -> network(commit().times(1 + random.nextInt(3)));
            case 1 ->
                commit().changeAnswer(
                                EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
            case 2 ->
                commit().answerWith(any(
                        Errors.PRODUCER_FENCED, Errors.NOT_COORDINATOR, Errors.INVALID_PRODUCER_ID_MAPPING));
            case 3 ->
                outputs()
                        .answerWith(any(
                                Errors.TRANSACTION_ABORTABLE,
                                Errors.NOT_LEADER_OR_FOLLOWER,
                                Errors.INVALID_PRODUCER_EPOCH));
            case 4 -> network(outputs());
            case 5 -> kafka.faults().onTransaction(anyId()).delayBeforeMarkers(delay());
            case 6 -> kafka.moveTransactionCoordinator(anyId(), node);
            case 7 -> {
                if (random.nextBoolean()) { // The clients hear of the new leader late.
                    on(ApiKey.METADATA).times(3).answerAsOfNow();
                }
                kafka.moveLeader(new TopicPartition(any(RandomPayer.ORDERS, RandomPayer.PAYMENTS), 0), node);
            }
            case 8 ->
                network(
                        random.nextBoolean()
                                ? on(any(ApiKey.FETCH, ApiKey.METADATA))
                                : on(any(ApiKey.END_TXN, ApiKey.INIT_PRODUCER_ID))
                                        .transactionalId(anyId()));
            case 9 -> network(on(ApiKey.TXN_OFFSET_COMMIT));
            case 10 -> network(on(ApiKey.OFFSET_FETCH));
            case 11 ->
                on(ApiKey.OFFSET_FETCH)
                        .times(1 + random.nextInt(slow ? 10 : 2))
                        .answerWith(any(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NOT_COORDINATOR));
            case 12 -> kafka.moveGroupCoordinator(RandomPayer.ORDERS, node);
            case 13 -> {
                // A member that takes itself for unknown leaves its old id in the group until the end of the session.
                on(ApiKey.HEARTBEAT)
                        .answerWith(
                                slow
                                        ? any(Errors.UNKNOWN_MEMBER_ID, Errors.REBALANCE_IN_PROGRESS)
                                        : Errors.REBALANCE_IN_PROGRESS);
                on(ApiKey.CONSUMER_GROUP_HEARTBEAT).answerWith(Errors.FENCED_MEMBER_EPOCH);
            }
            default ->
                on(ApiKey.TXN_OFFSET_COMMIT)
                        .answerWith(any(Errors.ILLEGAL_GENERATION, Errors.UNKNOWN_MEMBER_ID, Errors.NOT_COORDINATOR));
        }
    }

    private void network(Fault fault) {
        switch (random.nextInt(slow ? 6 : 4)) {
            case 0 -> fault.closeAfterHandling();
            case 1 -> fault.closeBeforeHandling();
            case 2 -> fault.delay(delay());
            case 3 -> fault.delayAnswer(delay());
            case 4 -> fault.dropAfterHandling();
            default -> fault.dropBeforeHandling();
        }
    }

    private Duration delay() {
        return Duration.ofMillis(50 + random.nextInt(slow ? 3_000 : 150));
    }

    private Fault on(ApiKey key) {
        return kafka.faults().on(key).fromClients();
    }

    /** The test itself writes to the input, and aborts there. */
    private Fault outputs() {
        return on(ApiKey.PRODUCE).topic(RandomPayer.PAYMENTS);
    }

    private Fault commit() {
        return on(ApiKey.END_TXN).where(EndTxnRequestData.class, EndTxnRequestData::committed);
    }

    private String anyId() {
        return transactionalIds.get(random.nextInt(transactionalIds.size()));
    }

    @SafeVarargs
    private <T> T any(T... some) {
        return some[random.nextInt(some.length)];
    }
}
