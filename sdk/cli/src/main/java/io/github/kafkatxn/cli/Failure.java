package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.internal.failure.Causes;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Ends a command with one line and an exit code. */
final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int exitCode;

    Failure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    static Failure of(RuntimeException exception) {
        if (exception instanceof Failure failure) {
            return failure;
        }
        if (exception instanceof DeadLettersException letters) {
            int code = switch (letters.kind()) {
                case UNAVAILABLE, FENCED -> Exit.REPEAT;
                case CONFIGURATION, STATE_LOST -> Exit.FAILED;
            };
            return new Failure(code, withoutPackages(Causes.message(letters)));
        }
        String text = exception instanceof IllegalArgumentException ? Causes.message(exception) : exception.toString();
        return new Failure(Exit.FAILED, withoutPackages(Causes.withAll(text, exception)));
    }

    /** @param step completes "Could not", and names the topic or the group */
    static Failure ofClient(String step, Throwable cause) {
        if (cause instanceof UnknownTopicOrPartitionException) {
            return new Failure(Exit.FAILED, "Could not " + step + ", because the topic does not exist");
        }
        String text = "Could not " + step + " (" + withoutPackages(Causes.withAll(cause.toString(), cause)) + ")";
        if (Causes.of(cause).anyMatch(RetriableException.class::isInstance)) {
            return new Failure(Exit.REPEAT, text + ". Check the brokers, and repeat the command");
        }
        return new Failure(
                Exit.FAILED,
                cause instanceof AuthorizationException
                        ? text + ". An ACL is missing; the guide security.md lists them"
                        : text);
    }

    int exitCode() {
        return exitCode;
    }

    private static String withoutPackages(String message) {
        return message.replaceAll("\\b(org\\.apache\\.kafka|javax?)(\\.[a-z]+)+\\.(?=\\w+Exception\\b)", "");
    }
}
