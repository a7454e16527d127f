package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.LetterProblems;
import io.github.kafkatxn.deadletter.internal.ProblemList.Reason;
import io.github.kafkatxn.result.TxnError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of {@code DeadLetters} that changes the state. It notes the end of the dead-letter topic, fences earlier
 * calls, reads the state, and then commits the letters in small transactions. It does the same for a former group when
 * it first changes a letter of that group.
 *
 * <p>A dry run takes the same decisions, but has no producer: it fences no call, and only counts the letters.
 */
public final class LetterChanges implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("io.github.kafkatxn.deadletter.DeadLetters");

    private static final int TRANSACTION_LETTERS = 500;
    private static final int TRANSACTION_BYTES = 4 << 20;

    /** A letter for the next transaction. A discard has no copy. */
    private record Change(LetterId id, @Nullable ProducerRecord<byte[], byte[]> copy) {}

    /** The state of one group, and the transactions that change it. A dry run has none. */
    private record Writer(StateTopic topic, @Nullable LetterTransactions transactions) {
        LetterState state() {
            return topic.state;
        }
    }

    private final LetterSettings settings;
    private final LetterClients clients;
    private final LetterTopic letters;
    private final ProblemList problems;
    private final LetterHints hints;
    private final boolean dryRun;
    private final Map<String, Writer> writers = new HashMap<>();

    /** The number of partitions of each target, or 0 if it does not exist. */
    private final Map<String, Integer> partitions = new HashMap<>();

    private final List<Change> pending = new ArrayList<>();

    /** The group of the pending letters. */
    private String pendingGroup;

    private long pendingBytes;
    private long handled;

    private LetterChanges(LetterSettings settings, LetterClients clients, boolean dryRun) {
        this.dryRun = dryRun;
        this.hints = new LetterHints(settings, clients);
        this.settings = settings;
        this.clients = clients;
        this.problems = new ProblemList(settings);
        this.letters = LetterTopic.read(settings, clients);
        this.pendingGroup = settings.group();
    }

    /** Replays to the replay topic or a retry topic, or to the input topics if that is null. */
    public static LetterAnswer<Long> replay(
            LetterSettings settings, LetterFilter filter, @Nullable String target, boolean dryRun) {
        try (LetterClients clients = new LetterClients(settings);
                LetterChanges call = new LetterChanges(settings, clients, dryRun)) {
            if (target != null && call.partitions(target) == 0) {
                throw LetterFailures.of(
                        Kind.CONFIGURATION,
                        "The " + (target.equals(settings.replayTopic()) ? "replay" : "retry") + " topic " + target
                                + " does not exist. Check its name, or create it");
            }
            if (target != null) {
                call.hints.checkRecords(target, call.partitions(target));
            }
            boolean byId = filter.ids().isPresent();
            return call.run("replayed", filter, (id, letter, origin) -> {
                call.replay(id, letter.record(), origin, target, byId);
                return true;
            });
        }
    }

    public static LetterAnswer<Long> discard(LetterSettings settings, LetterFilter filter, boolean dryRun) {
        try (LetterClients clients = new LetterClients(settings);
                LetterChanges call = new LetterChanges(settings, clients, dryRun)) {
            return call.run("discarded", filter, new LetterScan.Reader() {
                @Override
                public boolean letter(LetterId id, Letter letter, Origin origin) {
                    call.add(origin.group(), new Change(id, null), 0);
                    return true;
                }

                @Override
                public boolean invalid(LetterId id, String group) {
                    boolean byId = filter.ids().isPresent();
                    if (byId) {
                        call.add(group, new Change(id, null), 0);
                    }
                    return byId;
                }
            });
        }
    }

    public static void acceptLostState(LetterSettings settings) {
        try (LetterClients clients = new LetterClients(settings);
                LetterChanges call = new LetterChanges(settings, clients, false)) {
            call.repair(settings.group());
            new LetterScan(settings, call.letters, LetterFilter.all(), null)
                    .formerGroups(clients)
                    .forEach(call::repair);
            LOG.warn(
                    "{}: acceptLostState() was called. Dead letters whose state was lost are available again",
                    settings);
        }
    }

    private void repair(String group) {
        Writer writer = takeOver(group, true);
        Objects.requireNonNull(writer.transactions()).commit(writer.state().repairing());
    }

    private Writer writer(String group) {
        Writer writer = writers.get(group);
        return writer != null ? writer : takeOver(group, false);
    }

    private Writer takeOver(String group, boolean acceptLoss) {
        boolean isFormer = !group.equals(settings.group());
        LetterSettings ofGroup = isFormer ? settings.ofFormerGroup(group) : settings;
        StateTopic topic = new StateTopic(ofGroup, clients, letters, isFormer ? new ProblemList(settings) : problems);
        if (dryRun) {
            topic.loadForDryRun();
            return writers.computeIfAbsent(group, _ -> new Writer(topic, null));
        }
        LetterTransactions transactions = new LetterTransactions(ofGroup.producer(letters.id()), topic);
        Writer writer = new Writer(topic, transactions);
        writers.put(group, writer);
        topic.beforeFencing(acceptLoss);
        topic.loadAfterFencing(transactions.fence(clients));
        transactions.commit(topic.state.pruning());
        return writer;
    }

    private LetterAnswer<Long> run(String verb, LetterFilter filter, LetterScan.Reader reader) {
        LetterScan scan = new LetterScan(settings, letters, filter, null);
        try {
            scan.run(clients, writer(settings.group()).state(), problems, hints, reader);
            commitPending();
        } catch (DeadLettersException e) {
            if (dryRun) {
                throw e;
            }
            String message = e.getMessage() + " (" + verb + ": " + handled + ", in doubt: " + e.inDoubt() + ")";
            LOG.warn("{}: {}", settings, message);
            throw new DeadLettersException(e.kind(), message, e.getCause(), handled, e.inDoubt());
        }
        LetterProblems found = problems.result();
        if (!dryRun) {
            LOG.info("{}: {} {}; records with a problem: {}", settings, verb, handled, found.count());
        }
        return new LetterAnswer<>(handled, found, hints.result());
    }

    private void replay(
            LetterId id, ConsumerRecord<byte[], byte[]> letter, Origin origin, @Nullable String target, boolean byId) {
        if (!byId
                && Stream.of(settings.group(), origin.group())
                        .anyMatch(group ->
                                writer(group).state().mayHaveExpiredOffset(letter.partition(), letter.timestamp()))) {
            problems.ofLetter(
                    id,
                    Reason.MAYBE_REPLAYED,
                    "an earlier program may have replayed the dead letter, and its committed offset may have expired."
                            + " Check the dead letter, and replay or discard it by its id");
            return;
        }
        int count = partitions(target == null ? origin.topic() : target);
        if (count == 0) {
            problems.ofLetter(id, Reason.NO_TARGET, "the input topic " + origin.topic() + " does not exist");
            return;
        }
        Headers original = LetterHeaders.original(letter.headers(), origin.group());
        ProducerRecord<byte[], byte[]> copy;
        if (target == null) {
            Integer partition = origin.partition() < count ? origin.partition() : null;
            copy = new ProducerRecord<>(origin.topic(), partition, letter.key(), letter.value(), original);
        } else {
            hints.checkOrigin(origin.topic(), target);
            // The producer chooses the partition by the key. It would spread records without a key over all partitions.
            Integer partition = letter.key() == null ? origin.partition() % count : null;
            Origin own = new Origin(
                    origin.topic(), origin.partition(), origin.offset(), origin.timestamp(), settings.group());
            Headers headers = LetterHeaders.forRetry(original, own, System.currentTimeMillis());
            copy = new ProducerRecord<>(target, partition, letter.key(), letter.value(), headers);
        }
        add(origin.group(), new Change(id, copy), LetterScan.size(letter));
    }

    /** Asks the admin client, because a producer could make a broker create the topic. */
    private int partitions(String topic) {
        return partitions.computeIfAbsent(topic, name -> {
            TopicDescription description = clients.describe(name);
            if (description == null) {
                return 0;
            }
            hints.checkTarget(name);
            return description.partitions().size();
        });
    }

    private void add(String group, Change change, long bytes) {
        if (!group.equals(pendingGroup)) {
            commitPending();
            pendingGroup = group;
        }
        // The scan has read the state of a former group before the fencing, so another call may have been quicker.
        if (writer(group).state().status(change.id().partition(), change.id().offset()) != LetterState.Status.OPEN) {
            return;
        }
        pending.add(change);
        pendingBytes += bytes;
        if (pending.size() == TRANSACTION_LETTERS || pendingBytes >= TRANSACTION_BYTES) {
            commitPending();
        }
    }

    private void commitPending() {
        if (!pending.isEmpty()) {
            commit(pending);
        }
        pending.clear();
        pendingBytes = 0;
    }

    /** Commits letters in their order. After a failure, smaller transactions find the letter that has caused it. */
    private void commit(List<Change> changes) {
        List<ProducerRecord<byte[], byte[]>> copies = new ArrayList<>();
        for (Change change : changes) {
            if (change.copy() != null) {
                copies.add(change.copy());
            }
        }
        List<LetterId> ids = changes.stream().map(Change::id).toList();
        Writer writer = writer(pendingGroup);
        LetterTransactions transactions = writer.transactions();
        TxnError error = transactions == null
                ? null
                : transactions.tryCommit(copies, writer.state().marking(ids, !copies.isEmpty()), ids.size());
        if (error == null) {
            handled += changes.size();
        } else if (changes.size() > 1) {
            // After a timeout, halves would wait again and again if a broker is unavailable.
            int size = error.recordLevel() ? (changes.size() + 1) / 2 : 1;
            for (int from = 0; from < changes.size(); from += size) {
                commit(changes.subList(from, Math.min(changes.size(), from + size)));
            }
        } else if (error.recordLevel() && !copies.isEmpty()) {
            problems.ofLetter(
                    ids.getFirst(),
                    Reason.NOT_SENT,
                    "the dead letter cannot be sent to " + copies.getFirst().topic() + ": " + error.cause());
        } else {
            throw LetterFailures.ofTransaction(error, 0);
        }
    }

    @Override
    public void close() {
        for (Writer writer : writers.values()) {
            if (writer.transactions() != null) {
                writer.transactions().close();
            }
        }
    }
}
