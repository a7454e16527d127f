package io.github.kafkatxn.internal.admin;

import static io.github.kafkatxn.internal.admin.Requests.mapOf;
import static io.github.kafkatxn.internal.admin.Requests.until;

import io.github.kafkatxn.internal.wire.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.DescribeProducersResult.PartitionProducerState;
import org.apache.kafka.clients.admin.DescribeTransactionsOptions;
import org.apache.kafka.clients.admin.FenceProducersOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The questions and changes of a {@link ClusterAdmin} that concern transactions and their producers. */
public final class TransactionQueries {
    private final Requests requests;

    TransactionQueries(Requests requests) {
        this.requests = requests;
    }

    public Answer<TransactionDescription> describe(String transactionalId, Deadline deadline) {
        return requests.one(
                deadline,
                admin -> admin.describeTransactions(
                                Set.of(transactionalId), until(deadline, new DescribeTransactionsOptions()))
                        .description(transactionalId));
    }

    /**
     * {@return the open transactions of each broker} One broker may be down, so each has its own answer.
     *
     * @param idPattern null for all ids; brokers before Apache Kafka 4.1 do not support a pattern
     */
    public Answer<Answers<Integer, Collection<TransactionListing>>> listOpen(
            @Nullable String idPattern, Deadline deadline) {
        var options = new ListTransactionsOptions()
                .filterStates(Set.of(TransactionState.ONGOING))
                .filterOnTransactionalIdPattern(idPattern);
        return requests.one(
                        deadline,
                        admin ->
                                admin.listTransactions(until(deadline, options)).byBrokerId())
                .map(brokers -> requests.many(brokers.keySet(), deadline, admin -> brokers));
    }

    /** {@return the transactional ids of those producers that the principal may describe} */
    public Answer<Map<Long, String>> idsOf(Collection<Long> producerIds, Deadline deadline) {
        var options = until(deadline, new ListTransactionsOptions().filterProducerIds(producerIds));
        return requests.one(deadline, admin -> admin.listTransactions(options).all())
                .map(listed -> listed.stream()
                        .collect(Collectors.toMap(
                                TransactionListing::producerId,
                                TransactionListing::transactionalId,
                                (first, second) -> first)));
    }

    /** {@return the active producers of each partition; at once {@code UNAVAILABLE} for one without a leader} */
    public Answers<TopicPartition, List<ProducerState>> producers(
            Collection<TopicPartition> partitions, Deadline deadline) {
        var topics = new TopicQueries(requests).describeTopicsOf(partitions, deadline);
        return new LeaderRequests(requests, topics, deadline).send(partitions, (admin, led) -> {
            var result = admin.describeProducers(led, until(deadline, new DescribeProducersOptions()));
            return mapOf(
                    led,
                    partition -> result.partitionResult(partition).thenApply(PartitionProducerState::activeProducers));
        });
    }

    /**
     * Aborts the open transactions of these ids, and fences their producers.
     *
     * @param timeout limits the attempts of the client. The coordinator also receives it as the transaction timeout
     * @return the ids
     */
    public Answer<Collection<String>> fence(Collection<String> ids, Duration timeout, Deadline deadline) {
        var options = new FenceProducersOptions().timeoutMs((int) timeout.toMillis());
        return requests.one(
                        deadline, admin -> admin.fenceProducers(ids, options).all())
                .map(done -> ids);
    }
}
