package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The problems of one run of the checks. A warning that a person cannot act on teaches that person to ignore the
 * others. So the log has such problems at the level INFO, while callers get all problems. Not thread-safe.
 */
public final class Findings {
    private final Set<PreflightProblem> all = new LinkedHashSet<>();
    private final Set<PreflightProblem> unchangeable = new HashSet<>();
    private @Nullable KafkaException firstError;

    Findings() {}

    void add(PreflightProblem problem) {
        all.add(problem);
        if (problem.severity() == Severity.ERROR && firstError == null) {
            firstError = new ConfigException(problem.message());
        }
    }

    public void addError(String message) {
        add(new PreflightProblem(Severity.ERROR, message));
    }

    /** Adds an error for which the start throws another exception than {@link ConfigException}. */
    void addError(String message, KafkaException atStart) {
        firstError = Objects.requireNonNullElse(firstError, atStart);
        addError(message);
    }

    void throwFirstError() {
        if (firstError != null) {
            throw firstError;
        }
    }

    /** Adds an error unless the brokers list the operation. With null, they have not listed any. */
    void requireAcl(AclOperation operation, @Nullable Set<AclOperation> authorized, String resource) {
        if (authorized != null && !authorized.contains(operation)) {
            addError(missingAcl(operation, resource));
        }
    }

    static String missingAcl(AclOperation operation, String resource) {
        return "The principal has no ACL " + operation + " for " + resource + ". Add it with kafka-acls.sh";
    }

    public void addWarning(String message) {
        add(new PreflightProblem(Severity.WARNING, message));
    }

    /** Adds a warning about a property of the cluster that an application cannot change. */
    void addUnchangeable(String message) {
        PreflightProblem problem = new PreflightProblem(Severity.WARNING, message);
        all.add(problem);
        unchangeable.add(problem);
    }

    /** Adds a warning about a part of the check that has no result. */
    void addFailedCheck(String subject, KafkaException cause) {
        String message = "Cannot check " + subject + ": " + cause;
        if (cause instanceof UnsupportedVersionException) {
            addUnchangeable(message);
        } else {
            addWarning(message);
        }
    }

    /** {@return all problems, errors first} */
    public List<PreflightProblem> problems() {
        return all.stream()
                .sorted(Comparator.comparing(PreflightProblem::severity))
                .toList();
    }

    /** Logs one line for each problem. */
    public void logEach(Logger log, String processor) {
        for (PreflightProblem problem : all) {
            if (unchangeable.contains(problem)) {
                log.info("{}: {}", processor, problem.message());
            } else {
                log.warn("{}: {}", processor, problem.message());
            }
        }
    }

    /** Logs at most one list at the level WARN, and one at the level INFO. */
    public void log(Logger log, String processor) {
        String warnings = problems().stream()
                .filter(problem -> !unchangeable.contains(problem))
                .map(problem -> "\n  " + problem)
                .collect(Collectors.joining());
        String notes = all.stream()
                .filter(unchangeable::contains)
                .map(problem -> "\n  " + problem.message())
                .collect(Collectors.joining());
        if (!warnings.isEmpty()) {
            log.warn("{}: the preflight check has found these problems:{}", processor, warnings);
        }
        if (!notes.isEmpty()) {
            log.info("{}: the cluster has limits that only its operator can change:{}", processor, notes);
        }
    }
}
