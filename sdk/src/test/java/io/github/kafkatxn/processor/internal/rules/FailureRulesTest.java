package io.github.kafkatxn.processor.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.RecordFailedException;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.TransformTimeoutException;
import io.github.kafkatxn.processor.internal.core.History;
import io.github.kafkatxn.processor.internal.core.MissingTopicException;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.core.failure.Verdict.GiveUp.Reason;
import java.io.CharConversionException;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.AuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@SuppressWarnings("StaticAssignmentOfThrowable") // These exceptions are values; no code throws them.
class FailureRulesTest {
    private static final Exception FAILURE = new IllegalStateException("failure.");
    private static final Exception OUTAGE = new ConnectException();
    private static final Exception REJECTED = new RejectedRecordException("rejected");
    private static final Exception DENIED = new AuthorizationException("denied.");
    private static final Exception MALFORMED = new RuntimeException(new CharConversionException());
    private static final Exception MISSING = new MissingTopicException("out", null);
    private static final Exception BROKEN = new ExecutionException(new NoClassDefFoundError("Price"));

    private final FailureRules rules = new FailureRules(7, true, ConnectException.class::isInstance);

    static Stream<Arguments> verdicts() {
        Exception tooSlow = new RejectedRecordException("too slow", OUTAGE);
        Exception foreign = new RejectedRecordException("foreign", DENIED);
        Exception ofPartner = new RecordFailedException("partner", OUTAGE);
        Exception limited = new RecordFailedException("partner", new OutageException("429", null, Duration.ofHours(1)));
        Exception ofAll = new OutageException("all partners", limited);
        return Stream.of(
                arguments(ofPartner, 0, false, again(10)),
                arguments(ofPartner, 6, false, new Verdict.GiveUp(7, Reason.ATTEMPTS, ofPartner)),
                arguments(new ExecutionException(ofPartner), 0, false, again(10)),
                arguments(new RecordFailedException("partner"), 0, true, again(10)),
                arguments(new RecordFailedException("partner", DENIED), 0, false, again(10)),
                arguments(limited, 0, false, again(10)),
                arguments(ofAll, 6, false, new Verdict.Outage(ofAll)),
                arguments(FAILURE, 0, false, again(10)),
                arguments(FAILURE, 2, false, again(160)),
                arguments(FAILURE, 5, false, again(1_000)),
                arguments(FAILURE, 6, false, new Verdict.GiveUp(7, Reason.ATTEMPTS, FAILURE)),
                arguments(FAILURE, 0, true, new Verdict.GiveUp(1, Reason.UNREADABLE, FAILURE)),
                arguments(MALFORMED, 6, true, new Verdict.GiveUp(7, Reason.UNREADABLE, MALFORMED)),
                arguments(new RuntimeException(new IOException()), 0, true, again(10)),
                arguments(new RuntimeException(OUTAGE), 6, true, new Verdict.Outage(OUTAGE)),
                arguments(MISSING, 6, false, new Verdict.Outage(MISSING)),
                arguments(tooSlow, 0, false, new Verdict.GiveUp(1, Reason.REJECTED, tooSlow)),
                arguments(foreign, 0, false, new Verdict.GiveUp(1, Reason.REJECTED, foreign)),
                arguments(new InterruptedException(), 6, false, new Verdict.Interrupted()));
    }

    @ParameterizedTest
    @MethodSource("verdicts")
    void judgesAnAttempt(Throwable thrown, int failedBefore, boolean unreadable, Verdict expected) {
        assertThat(rules.judge("record", new History(failedBefore, false, null, null, null, false), thrown, unreadable))
                .isEqualTo(expected);
    }

    @Test
    void aFailureThatWouldHitEveryRecordStopsTheProcessor(@TempDir Path folder) throws IOException {
        FileChannel closed = FileChannel.open(Files.createFile(folder.resolve("file")));
        closed.close();

        assertThat(stop(true, DENIED))
                .startsWith("CONFIGURATION: denied. Correct the credentials")
                .endsWith("Input: record");
        assertThat(stop(true, BROKEN)).startsWith("UNEXPECTED").contains("Price");
        assertThat(stop(true, catchThrowable(closed::size)))
                .startsWith("CONFIGURATION")
                .contains("FileChannel");
    }

    @Test
    void aTransformCanBlameItsRecordForTheTimeoutOfASerializerButNotForAMissingTopic() {
        Exception ofPartner = new RecordFailedException("partner");

        assertThat(rules.decisive(OUTAGE, ofPartner)).isSameAs(ofPartner);
        assertThat(rules.decisive(MISSING, ofPartner)).isSameAs(MISSING);
    }

    @Test
    void aClosedSocketIsNoMistakeOfTheApplication() throws IOException {
        SocketChannel closed = SocketChannel.open();
        closed.close();
        Throwable thrown = catchThrowable(closed::getLocalAddress);

        assertThat(thrown).isInstanceOf(ClosedChannelException.class);
        assertThat(rules.judge("record", new History(6, false, null, null, null, false), thrown, false))
                .isEqualTo(new Verdict.GiveUp(7, Reason.ATTEMPTS, thrown));
    }

    @Test
    void withoutADeadLetterTopicTheProcessorStops() {
        assertThat(stop(false, FAILURE)).startsWith("POISON_RECORD: record").contains("failure. Correct the transform");
        assertThat(stop(false, new TransformTimeoutException(Duration.ofSeconds(1))))
                .contains("increase transformTimeout");
    }

    static Stream<Arguments> twoExceptions() {
        return Stream.of(
                arguments(MISSING, REJECTED, MISSING),
                arguments(OUTAGE, REJECTED, REJECTED),
                arguments(OUTAGE, FAILURE, OUTAGE),
                arguments(DENIED, FAILURE, DENIED),
                arguments(BROKEN, FAILURE, BROKEN),
                arguments(DENIED, OUTAGE, OUTAGE),
                arguments(new IllegalArgumentException(), FAILURE, FAILURE));
    }

    @ParameterizedTest
    @MethodSource("twoExceptions")
    void aTransformCannotHideThatSendFailsForAllRecords(Throwable ofSend, Throwable ofTransform, Throwable expected) {
        assertThat(rules.decisive(ofSend, ofTransform)).isSameAs(expected);
    }

    private static Verdict again(long millis) {
        return new Verdict.TryAgain(Duration.ofMillis(millis));
    }

    private static String stop(boolean hasDeadLetterTopic, Throwable thrown) {
        Verdict verdict =
                new FailureRules(1, hasDeadLetterTopic, cause -> false).judge("record", History.NONE, thrown, false);
        return ((Verdict.Stop) verdict).reason().toString();
    }
}
