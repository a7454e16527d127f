package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.producer.internal.core.DeadlineInterrupter.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class DeadlineInterrupterTest {
    private static final String WATCHDOG = "kafka-txn-deadlines";

    @AfterEach
    void assertNoFlagAndNoWatchdogIsLeft() {
        assertThat(Thread.interrupted()).as("interrupt flag").isFalse();
        awaitWatchdog(false);
    }

    @Test
    void interruptsACallAtItsDeadline() {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            long start = System.nanoTime();
            interrupter.arm(start + Duration.ofMillis(50).toNanos());

            assertThat(waitForInterrupt()).isTrue();

            assertThat(System.nanoTime() - start)
                    .isGreaterThanOrEqualTo(Duration.ofMillis(50).toNanos());
            assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE);
            assertThat(Thread.currentThread().isInterrupted())
                    .as("flag after disarm")
                    .isFalse();
        }
    }

    @Test
    void restsWithoutACallButInterruptsTheNextOne() {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            awaitRest();

            interrupter.arm(System.nanoTime());

            assertThat(waitForInterrupt()).isTrue();
            assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE);
            awaitRest();
        }
    }

    /** The watching thread allocates memory every few milliseconds, so it is often the first to meet a full heap. */
    @Test
    void interruptsACallAfterTheWatchdogHasMetAnError() throws InterruptedException {
        var thrown = new CountDownLatch(1);
        try (DeadlineInterrupter failing = DeadlineInterrupter.open();
                DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            new Thread() {
                @Override
                public void run() {
                    failing.arm(System.nanoTime());
                }

                @Override
                public void interrupt() {
                    thrown.countDown();
                    throw new OutOfMemoryError("Java heap space");
                }
            }.start();
            thrown.await();

            interrupter.arm(System.nanoTime());

            assertThat(waitForInterrupt()).isTrue();
            assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE);
            failing.disarm();
        }
    }

    /** For example after {@link ThreadGroup#interrupt()}. With the flag, the thread would use a whole processor. */
    @Test
    void theWatchdogRestsAgainAfterAnInterrupt() {
        try (var _ = DeadlineInterrupter.open()) {
            Thread watchdog = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals(WATCHDOG))
                    .findAny()
                    .orElseThrow();

            watchdog.interrupt();

            while (watchdog.isInterrupted()) {
                Thread.onSpinWait();
            }
            awaitRest();
        }
    }

    /** A thread that waits with a timeout has another state. */
    private static void awaitRest() {
        long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
        while (Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals(WATCHDOG) && thread.getState() == Thread.State.WAITING)) {
            assertThat(end - System.nanoTime()).as("time left for the rest").isPositive();
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    void doesNotInterruptACallThatEndsInTime() {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());

            assertThat(interrupter.disarm()).isEqualTo(Verdict.IN_TIME);
        }
    }

    /** Three threads fire all the time, with clocks that are 1 ms ahead, while calls begin and end. */
    @Test
    void doesNotInterruptAfterDisarmNorDuringTheNextCall() throws InterruptedException {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            AtomicBoolean stopped = new AtomicBoolean();
            List<Thread> watchdogs = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                Thread watchdog = new Thread(() -> {
                    while (!stopped.get()) {
                        interrupter.fireIfLate(System.nanoTime() + 1_000_000);
                    }
                });
                watchdog.start();
                watchdogs.add(watchdog);
            }
            long end = System.nanoTime() + Duration.ofSeconds(2).toNanos();
            try {
                while (System.nanoTime() < end) {
                    interrupter.arm(System.nanoTime());
                    interrupter.disarm();
                    assertThat(Thread.currentThread().isInterrupted()).isFalse();
                    interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());
                    assertThat(interrupter.disarm()).isEqualTo(Verdict.IN_TIME);
                }
            } finally {
                stopped.set(true);
                for (Thread watchdog : watchdogs) {
                    watchdog.join();
                }
            }
        }
    }

    @Test
    void keepsAnInterruptByTheApplication() {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());
            Thread.currentThread().interrupt();

            assertThat(interrupter.disarm()).isEqualTo(Verdict.IN_TIME);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void reportsAnInterruptByTheApplicationBeforeTheDeadline() {
        try (DeadlineInterrupter interrupter = DeadlineInterrupter.open()) {
            Thread.currentThread().interrupt();
            interrupter.arm(System.nanoTime());
            interrupter.fireIfLate(System.nanoTime());

            assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE_AND_INTERRUPTED);
        }
    }

    @Test
    void closingWithAGracePeriodLetsTheCallReturn() {
        DeadlineInterrupter interrupter = DeadlineInterrupter.open();
        interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());

        interrupter.close(Duration.ofHours(1));
        interrupter.fireIfLate(System.nanoTime());

        assertThat(interrupter.disarm()).isEqualTo(DeadlineInterrupter.Verdict.IN_TIME);
    }

    @Test
    void closingFromAnotherThreadInterruptsTheCall() {
        DeadlineInterrupter interrupter = DeadlineInterrupter.open();
        interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());
        // Thread.join() would throw if the interrupt arrived before the end of the other thread.
        CompletableFuture.runAsync(interrupter::close, Thread.ofPlatform().daemon()::start)
                .join();

        assertThat(waitForInterrupt()).isTrue();

        assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE);
    }

    @Test
    void aCallThatBeginsAfterCloseIsInterrupted() {
        DeadlineInterrupter interrupter = DeadlineInterrupter.open();
        interrupter.close();
        awaitWatchdog(false);
        interrupter.arm(System.nanoTime() + Duration.ofHours(1).toNanos());

        assertThat(waitForInterrupt()).isTrue();

        assertThat(interrupter.disarm()).isEqualTo(Verdict.LATE);
    }

    @Test
    void allInterruptersShareOneWatchdogThread() {
        DeadlineInterrupter first = DeadlineInterrupter.open();
        DeadlineInterrupter second = DeadlineInterrupter.open();
        awaitWatchdog(true);
        first.close();
        assertThat(watchdogs()).isEqualTo(1);
        second.close();
        awaitWatchdog(false);

        try (DeadlineInterrupter third = DeadlineInterrupter.open()) {
            awaitWatchdog(true);
            assertThat(third.disarm()).as("never armed").isEqualTo(Verdict.IN_TIME);
        }
    }

    private static boolean waitForInterrupt() {
        try {
            new CountDownLatch(1).await();
            return false;
        } catch (InterruptedException e) {
            return true;
        }
    }

    private static long watchdogs() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(WATCHDOG))
                .count();
    }

    private static void awaitWatchdog(boolean running) {
        long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (watchdogs() != (running ? 1 : 0)) {
            assertThat(System.nanoTime()).as("watchdog running: %s", running).isLessThan(end);
            LockSupport.parkNanos(1_000_000);
        }
    }
}
