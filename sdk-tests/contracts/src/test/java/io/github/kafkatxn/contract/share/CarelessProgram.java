package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * A random program for the jobs of one poll, which it knows by their offsets. Each job has an output in each of one or
 * two topics. The program avoids only the mistakes that the Javadoc of {@code createStrict} names as limits.
 */
final class CarelessProgram implements AutoCloseable {
    private static final int MAX_REACTIONS = 5;

    private enum Accepts {
        BEFORE_TRANSACTION,
        BEFORE_ALL_OUTPUTS,
        BEFORE_EACH_OUTPUT,
        AFTER_EACH_OUTPUT,
        AFTER_ALL_OUTPUTS
    }

    private enum Takes {
        BEFORE_TRANSACTION,
        AFTER_EACH_JOB,
        BEFORE_FLUSH,
        AFTER_FLUSH
    }

    private enum Failure {
        NONE,
        JOB,
        OUTPUT,
        ACKNOWLEDGEMENTS,
        COMMIT,
        COMMIT_IN_DOUBT
    }

    private enum Reaction {
        NOTHING,
        REJECT_THE_JOB,
        RELEASE_THE_REST,
        RELEASE_ALL,
        REPEAT_OUTPUTS,
        REPEAT_OUTPUTS_OF_ONE_TOPIC,
        REPEAT_ALL,
        TAKE_BACK_AND_REPEAT_OUTPUTS,
        POLL,
        CLOSE,
        FOLLOW_ADVICE
    }

    private final SplittableRandom random;
    private final FaultPlan faults;
    private final List<String> outputTopics;
    private final TransactionalShareConsumer<String, String> consumer;
    private final List<ConsumerRecord<String, String>> jobs;
    private final Accepts accepts;
    private final Takes takes;
    private TransactionalProducer<String, String> producer;

    private final List<String> steps = new ArrayList<>();
    private final Set<Integer> rejected = new HashSet<>();
    private final List<ShareAcknowledgements> sets = new ArrayList<>();
    private int failingJob;

    // These three keep the program within the limits.
    private final Map<Integer, AcknowledgeType> inConsumer = new TreeMap<>();
    private final Map<Integer, AcknowledgeType> taken = new TreeMap<>();
    private final Set<Integer> acceptedInAdvance = new HashSet<>();

    CarelessProgram(
            long seed,
            FaultPlan faults,
            List<String> twoTopics,
            TransactionalShareConsumer<String, String> consumer,
            List<ConsumerRecord<String, String>> jobs,
            TransactionalProducer<String, String> producer) {
        this.random = new SplittableRandom(seed);
        this.faults = faults;
        this.outputTopics = twoTopics.subList(0, random.nextInt(3) == 0 ? 1 : 2);
        this.consumer = consumer;
        this.jobs = jobs;
        this.producer = producer;
        this.accepts = draw(Accepts.values());
        this.takes = draw(Takes.values());
    }

    /** Runs until a transaction commits, or the program gives up. */
    void run() {
        String message = "";
        for (int reactions = 0; reactions <= MAX_REACTIONS; reactions++) {
            try {
                if (reactions == 0) {
                    process(from(0), drawFailure());
                } else {
                    react(drawReaction(), message, random.nextInt(4) == 0 ? drawFailure() : Failure.NONE);
                }
                return;
            } catch (ArithmeticException | IllegalStateException | TxnException e) {
                message = e.toString();
                steps.add(message);
            } finally {
                faults.clear();
            }
        }
    }

    private void react(Reaction reaction, String message, Failure next) {
        steps.add(reaction.name());
        switch (reaction) {
            case NOTHING -> process(from(failingJob + 1), next);
            case REJECT_THE_JOB -> {
                acknowledge(List.of(failingJob), REJECT);
                rejected.add(failingJob);
                process(from(failingJob + 1), next);
            }
            case RELEASE_THE_REST, RELEASE_ALL -> {
                acknowledge(from(reaction == Reaction.RELEASE_ALL ? 0 : failingJob), RELEASE);
                process(List.of(), next);
            }
            case REPEAT_OUTPUTS -> repeatOutputs(outputTopics, next);
            case REPEAT_OUTPUTS_OF_ONE_TOPIC ->
                repeatOutputs(List.of(outputTopics.get(random.nextInt(outputTopics.size()))), next);
            case REPEAT_ALL -> process(from(0), next);
            case TAKE_BACK_AND_REPEAT_OUTPUTS -> {
                takeBack();
                repeatOutputs(outputTopics, next);
            }
            case POLL -> consumer.poll(Duration.ZERO);
            case CLOSE -> {}
            case FOLLOW_ADVICE -> {
                if (message.contains("takeBack")) {
                    takeBack();
                }
                if (message.contains("acknowledgementsForTransaction()")) {
                    repeatOutputs(outputTopics, next);
                } else if (message.contains("RELEASE") && random.nextBoolean()) {
                    acknowledge(from(0), RELEASE);
                    consumer.poll(Duration.ZERO);
                } else {
                    process(from(0), next);
                }
            }
        }
    }

    private void process(List<Integer> offsets, Failure failure) {
        if (accepts == Accepts.BEFORE_TRANSACTION) {
            for (int job : offsets) { // The consumer can refuse a later job.
                acknowledge(List.of(job), ACCEPT);
                acceptedInAdvance.add(job);
            }
            transact(List.copyOf(new TreeSet<>(acceptedInAdvance)), outputTopics, accepts, failure);
        } else {
            transact(offsets, outputTopics, accepts, failure);
        }
    }

    /** Relies on the earlier acknowledgements, even if they have left the consumer. */
    private void repeatOutputs(List<String> topics, Failure failure) {
        var earlier = inConsumer.isEmpty() ? taken : inConsumer;
        transact(
                from(0).stream().filter(job -> earlier.get(job) == ACCEPT).toList(),
                topics,
                Accepts.BEFORE_TRANSACTION,
                failure);
    }

    private void transact(List<Integer> offsets, List<String> topics, Accepts when, Failure failure) {
        steps.add("transaction of " + offsets + " to " + topics + " with failure " + failure);
        if (!offsets.isEmpty()) {
            failingJob = offsets.get(random.nextInt(offsets.size()));
        }
        List<ShareAcknowledgements> unsent = new ArrayList<>();
        boolean takesFirst = takes == Takes.BEFORE_TRANSACTION && when == Accepts.BEFORE_TRANSACTION;
        if (takesFirst) {
            unsent.add(take());
        }
        try (var transaction = begin()) {
            acceptIf(when == Accepts.BEFORE_ALL_OUTPUTS, offsets);
            plan(failure);
            for (int job : offsets) {
                acceptIf(when == Accepts.BEFORE_EACH_OUTPUT, List.of(job));
                if (failure == Failure.JOB && job == failingJob) {
                    throw new ArithmeticException("job " + job);
                }
                for (String topic : topics) {
                    var _ = transaction.send(
                            new ProducerRecord<>(topic, jobs.get(job).value()));
                }
                acceptIf(when == Accepts.AFTER_EACH_OUTPUT, List.of(job));
                if (takes == Takes.AFTER_EACH_JOB) {
                    send(take(), transaction);
                }
            }
            acceptIf(when == Accepts.AFTER_ALL_OUTPUTS, offsets);
            if (takes == Takes.BEFORE_FLUSH) {
                unsent.add(take());
            }
            transaction.flush().orElseThrow();
            send(unsent.isEmpty() ? take() : unsent.get(0), transaction);
            retry(transaction::commit).orElseThrow();
        }
    }

    private Transaction<String, String> begin() {
        var begun = producer.beginTransaction();
        if (!begun.isSuccess()) {
            producer = retry(producer::recreate).orElseThrow();
            begun = producer.beginTransaction();
        }
        return begun.orElseThrow();
    }

    private void plan(Failure failure) {
        switch (failure) {
            case NONE, JOB -> {}
            case OUTPUT -> faults.on(ApiKey.PRODUCE).answerWith(Errors.TRANSACTION_ABORTABLE);
            case ACKNOWLEDGEMENTS -> faults.on(ApiKey.TXN_SHARE_ACKNOWLEDGE).answerWith(Errors.TRANSACTION_ABORTABLE);
            case COMMIT -> faults.on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);
            case COMMIT_IN_DOUBT ->
                faults.on(ApiKey.END_TXN)
                        .changeAnswer(
                                EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
        }
    }

    private void acceptIf(boolean now, List<Integer> offsets) {
        if (now) {
            acknowledge(offsets, ACCEPT);
        }
    }

    private void acknowledge(List<Integer> offsets, AcknowledgeType type) {
        for (int job : offsets) {
            consumer.acknowledge(jobs.get(job), type);
            inConsumer.put(job, type);
            taken.remove(job);
            acceptedInAdvance.remove(job);
        }
    }

    private ShareAcknowledgements take() {
        var set = consumer.acknowledgementsForTransaction().orElseThrow();
        sets.add(set);
        taken.putAll(inConsumer);
        inConsumer.clear();
        acceptedInAdvance.clear();
        return set;
    }

    /** Ignores the result. */
    private void send(ShareAcknowledgements set, Transaction<?, ?> transaction) {
        transaction.sendShareAcknowledgementsToTransaction(
                set, consumer.shareGroupMetadata().orElseThrow());
    }

    private void takeBack() {
        sets.forEach(consumer::takeBack);
        sets.clear();
    }

    private List<Integer> from(int first) {
        return IntStream.range(first, jobs.size()).boxed().toList();
    }

    /** A program that accepts in advance must not omit a topic, because the consumer may never have seen that topic. */
    private Reaction drawReaction() {
        boolean mayOmitATopic = outputTopics.size() > 1
                && (accepts == Accepts.AFTER_EACH_OUTPUT || accepts == Accepts.AFTER_ALL_OUTPUTS);
        if (mayOmitATopic && random.nextBoolean()) {
            return Reaction.REPEAT_OUTPUTS_OF_ONE_TOPIC;
        }
        return draw(EnumSet.complementOf(EnumSet.of(Reaction.REPEAT_OUTPUTS_OF_ONE_TOPIC))
                .toArray(Reaction[]::new));
    }

    private Failure drawFailure() {
        return random.nextInt(3) == 0 ? Failure.JOB : draw(Failure.values());
    }

    private <T> T draw(T[] values) {
        return values[random.nextInt(values.length)];
    }

    List<String> outputTopics() {
        return outputTopics;
    }

    boolean hasRejected(int job) {
        return rejected.contains(job);
    }

    /** A new producer ends a transaction whose abort has failed. */
    @Override
    public void close() {
        try {
            begin().close();
        } finally {
            producer.close();
        }
    }

    @Override
    public String toString() {
        return "accepts " + accepts + ", takes " + takes + "\n" + String.join("\n", steps);
    }
}
