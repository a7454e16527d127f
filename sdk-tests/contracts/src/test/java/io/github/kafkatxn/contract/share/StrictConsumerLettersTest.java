package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.producer.Transaction;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Follows the Javadoc of {@code createStrict} for jobs whose code keeps throwing. */
@OnCluster(value = REFERENCE, shareVersion = 3)
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class StrictConsumerLettersTest extends StrictConsumerFixture {
    private static final Set<Long> BAD = Set.of(2L, 5L, 8L);

    @Test
    void eachOfThreeBadJobsHasItsLetterIfAllLettersAreSentAgainAfterEachAbort() {
        try (var consumer = consumer();
                var producer = producer()) {
            var jobs = poll(consumer);
            Set<ConsumerRecord<String, String>> rejected = new HashSet<>();
            for (boolean committed = false; !committed; ) {
                try (var transaction = producer.beginTransaction().orElseThrow()) {
                    rejected.forEach(job -> transaction.send(new ProducerRecord<>(topics.deadLetters(), job.value())));
                    var failed = jobs.stream()
                            .filter(job -> !rejected.contains(job) && !process(job, transaction))
                            .findFirst();
                    if (failed.isPresent()) {
                        transaction.abort().orElseThrow();
                        rejected.add(failed.orElseThrow());
                    } else {
                        jobs.forEach(job -> consumer.acknowledge(job, rejected.contains(job) ? REJECT : ACCEPT));
                        sendAcknowledgements(transaction, consumer);
                        transaction.commit().orElseThrow();
                        committed = true;
                    }
                }
            }
        }

        var letters = probe().committedValues(topics.deadLetters());
        assertThat(letters).containsExactlyInAnyOrder("job 2", "job 5", "job 8");
        topics.fed().removeAll(letters);
        assertEachJobOnce();
    }

    /** {@return false for a bad job, which fails only after it has sent an output} */
    private boolean process(ConsumerRecord<String, String> job, Transaction<String, String> transaction) {
        transaction.send(new ProducerRecord<>(topics.out(), job.value()));
        return !BAD.contains(job.offset());
    }
}
