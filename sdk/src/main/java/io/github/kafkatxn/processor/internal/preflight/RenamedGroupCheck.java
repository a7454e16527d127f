package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a new group that is about to apply a topic to a database to which another group has applied it. Positions
 * belong to a group, so a renamed group would apply each record again. One processor has one instance. Thread-safe.
 */
public final class RenamedGroupCheck {
    /** The prefix of the message if the other group is a former group of the processor. */
    public static final String RENAMED = "The group id seems to have changed. ";

    private static final Logger LOG = LoggerFactory.getLogger("io.github.kafkatxn.processor.Processor");

    private static final int MAX_THREADS = 16;

    private final String group;
    private final Predicate<String> isFormerGroup;
    private final Predicate<String> hasDatabase;
    private final Function<String, Set<String>> query;
    private final Set<String> passedTopics = ConcurrentHashMap.newKeySet();

    /** @param query for an input topic with a database, reads the groups that have positions for it */
    public RenamedGroupCheck(
            String group,
            Predicate<String> isFormerGroup,
            Predicate<String> hasDatabase,
            Function<String, Set<String>> query) {
        this.group = group;
        this.isFormerGroup = isFormerGroup;
        this.hasDatabase = hasDatabase;
        this.query = query;
    }

    /** The topic was deleted. */
    public void forget(String topic) {
        passedTopics.remove(topic);
    }

    /**
     * Must return before the processor applies a record of the topic. Queries the database until the topic has passed
     * once, and throws the exception of a failed query.
     *
     * @throws ConfigException if a former group has positions for the topic, and this group has none
     */
    public void require(String topic) {
        if (passedTopics.contains(topic)) {
            return;
        }
        Optional<PreflightProblem> problem = find(topic);
        if (problem.isPresent() && problem.get().severity() == Severity.ERROR) {
            throw new ConfigException(problem.get().message());
        }
        if (passedTopics.add(topic)) {
            problem.ifPresent(warning -> LOG.warn("{}", warning.message()));
        }
    }

    /**
     * Starts to check these topics. The queries run on other threads, because each can wait forever for a connection.
     *
     * @return waits for the problems, at most until the deadline
     */
    Supplier<List<PreflightProblem>> start(Set<String> topics, Deadline deadline) {
        Map<String, FutureTask<Optional<PreflightProblem>>> checks = new TreeMap<>();
        topics.stream().filter(hasDatabase).forEach(topic -> checks.put(topic, new FutureTask<>(() -> find(topic))));
        for (int i = 0; i < Math.min(checks.size(), MAX_THREADS); i++) {
            // A task runs only once, so each thread skips the tasks that another one has begun.
            Thread thread = new Thread(
                    () -> checks.values().stream()
                            .takeWhile(check -> !deadline.hasPassed())
                            .forEach(FutureTask::run),
                    "kafka-txn-table-check " + group);
            thread.setDaemon(true);
            thread.start();
        }
        return () -> checks.entrySet().stream()
                .flatMap(check -> await(check.getKey(), check.getValue(), deadline).stream())
                .toList();
    }

    private static Optional<PreflightProblem> await(
            String topic, Future<Optional<PreflightProblem>> check, Deadline deadline) {
        String reason;
        try {
            return check.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            reason = String.valueOf(e.getCause());
        } catch (TimeoutException e) {
            reason = "the database has not answered in time";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reason = "the thread was interrupted before the database answered";
        }
        return Optional.of(new PreflightProblem(
                Severity.WARNING, "Cannot check the positions of the topic " + topic + ": " + reason));
    }

    private Optional<PreflightProblem> find(String topic) {
        Set<String> groups = hasDatabase.test(topic) ? query.apply(topic) : Set.of();
        if (groups.isEmpty() || groups.contains(group)) {
            return Optional.empty();
        }
        List<String> all = groups.stream().sorted().toList();
        List<String> former = all.stream().filter(isFormerGroup).toList();
        return Optional.of(former.isEmpty() ? warning(topic, all) : error(topic, former));
    }

    private PreflightProblem warning(String topic, List<String> others) {
        return new PreflightProblem(
                Severity.WARNING,
                finding(topic, others) + " If you have renamed the group, stop the processor and use the old id."
                        + " If you want a second group, ignore this warning; it ends when the group has applied a record");
    }

    private PreflightProblem error(String topic, List<String> former) {
        return new PreflightProblem(
                Severity.ERROR,
                RENAMED + finding(topic, former) + " To continue at these positions, keep the old id (Spring Boot:"
                        + " set the processor's property group-id=" + String.join(" or ", former) + ")."
                        + " To confirm a second group, exclude the other id from formerGroups (Spring Boot: set the"
                        + " processor's property other-groups=" + String.join(",", former) + ")");
    }

    private String finding(String topic, List<String> others) {
        return "For the topic " + topic + ", the database has no positions of the group " + group + ", but it has"
                + " positions of " + String.join(" and ", others) + ". A new group applies all records again, or skips"
                + " the waiting ones if its offset reset is latest.";
    }
}
