package io.github.kafkatxn.internal.admin;

import static io.github.kafkatxn.internal.admin.Requests.mapOf;
import static io.github.kafkatxn.internal.admin.Requests.until;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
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
        return list(options, deadline);
    }

    private Answer<Answers<Integer, Collection<TransactionListing>>> list(
            ListTransactionsOptions options, Deadline deadline) {
        return requests.one(
                        deadline,
                        admin ->
                                admin.listTransactions(until(deadline, options)).byBrokerId())
                .map(brokers -> requests.many(brokers.keySet(), deadline, _ -> brokers));
    }

    /** {@return the open transaction that begins at each offset; empty if there is none} */
    public Answers<TopicPartition, Optional<OpenTransaction>> beginningAt(
            Map<TopicPartition, Long> offsets, Deadline deadline) {
        Map<TopicPartition, Long> starts = Map.copyOf(offsets);
        var topics = new TopicQueries(requests).describeTopicsOf(starts.keySet(), deadline);
        Answers<TopicPartition, Optional<ProducerState>> producers = new LeaderRequests(requests, topics, deadline)
                .send(starts.keySet(), (admin, led) -> {
                    var result = admin.describeProducers(led, until(deadline, new DescribeProducersOptions()));
                    return mapOf(
                            led,
                            partition -> result.partitionResult(partition)
                                    .thenApply(state -> state.activeProducers().stream()
                                            .filter(producer -> producer.currentTransactionStartOffset()
                                                    .equals(OptionalLong.of(starts.getOrDefault(partition, -1L))))
                                            .findAny()));
                });
        Answer<Map<Long, String>> ids = producers
                .settled()
                .then(all -> idsOf(
                        all.values().values().stream()
                                .flatMap(Optional::stream)
                                .map(ProducerState::producerId)
                                .toList(),
                        deadline));
        return producers.then((_, found) -> ids.map(all -> found.map(producer -> OpenTransaction.of(producer, all))));
    }

    /** {@return the ids that the coordinators name within half of the remaining time} One of them may be down. */
    private Answer<Map<Long, String>> idsOf(List<Long> producerIds, Deadline deadline) {
        if (producerIds.isEmpty()) {
            return new Answer<>(CompletableFuture.completedFuture(Map.of()), requests.waitUntil(deadline));
        }
        Deadline half = Deadline.in(deadline.remaining().dividedBy(2));
        return list(new ListTransactionsOptions().filterProducerIds(producerIds), half)
                .then(Answers::settled)
                .map(brokers -> brokers.values().values().stream()
                        .flatMap(Collection::stream)
                        .collect(Collectors.toMap(
                                TransactionListing::producerId,
                                TransactionListing::transactionalId,
                                (first, _) -> first)))
                .orIf(Kind.UNAVAILABLE, Map.of());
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
                .map(_ -> ids);
    }
}
