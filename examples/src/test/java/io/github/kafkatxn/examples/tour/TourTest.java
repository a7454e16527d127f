package io.github.kafkatxn.examples.tour;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.examples.tour.Tour.Scene;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How the tour ends after a failure. {@code MainTest} plays the real scenes. */
@Timeout(120)
class TourTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void aWrongResultEndsTheTourWithTheLogOfItsScene() {
        PrintStream log = System.err;
        Scene right = print -> System.err.println("a warning of the right scene");
        Scene wrong = print -> {
            System.err.println("a warning of the wrong scene");
            throw new AssertionError("expected [A], but got [A, B]");
        };

        assertThat(run(Duration.ofMinutes(1), right, wrong, print -> print.println("a later scene")))
                .isFalse();

        assertThat(err.toString(UTF_8))
                .containsSubsequence("a warning of the wrong scene", "FAILED: ", "expected [A], but got [A, B]")
                .doesNotContain("right scene");
        assertThat(out.toString(UTF_8)).doesNotContain("a later scene");
        assertThat(System.err).isSameAs(log);
    }

    @Test
    void aSceneThatWaitsForeverEndsTheTour() {
        assertThat(run(Duration.ZERO, print -> new CountDownLatch(1).await())).isFalse();

        assertThat(err.toString(UTF_8)).contains("FAILED: the scene did not end within 0 s");
    }

    private boolean run(Duration limit, Scene... scenes) {
        return Tour.run(List.of(scenes), limit, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
    }
}
