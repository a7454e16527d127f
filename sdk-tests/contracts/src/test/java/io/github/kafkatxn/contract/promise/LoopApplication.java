package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;

/** Calls a loop on a thread of its own, as a careless caller does: it continues after each failure and exception. */
final class LoopApplication implements Application {

    static final Duration POLL = Duration.ofMillis(100);

    private final Queue<TxnResult<Committed>> results = new ConcurrentLinkedQueue<>();
    private final Queue<Exception> exceptions = new ConcurrentLinkedQueue<>();
    private final Duration shutdownTimeout;
    private final Runnable wakeup;
    private final FutureTask<Void> calls;
    private final Thread thread;
    private volatile boolean closing;
    private volatile Optional<String> stopMessage = Optional.empty();

    LoopApplication(Setup setup, Callable<TxnResult<Committed>> transact, Runnable wakeup, AutoCloseable loop) {
        this.shutdownTimeout = setup.shutdownTimeout;
        this.wakeup = wakeup;
        calls = new FutureTask<>(() -> {
            try (loop) {
                while (!closing && stopMessage.isEmpty()) {
                    call(transact);
                }
            }
            return null;
        });
        thread = new Thread(calls, "loop-of-" + setup.group);
        thread.setDaemon(true);
        thread.start();
    }

    static ProducerSettings producerSettings(Setup setup) {
        ProducerSettings.Builder settings = ProducerSettings.builder()
                .properties(setup.connection)
                .properties(setup.producerProperties)
                .transactionalId(
                        Setup.transactionalId(setup.group, setup.instance.orElse(KafkaFixture.unique("loop"))));
        setup.listeners.forEach(settings::listener);
        setup.loopCallTimeout.ifPresent(settings::callTimeout);
        return settings.build();
    }

    private void call(Callable<TxnResult<Committed>> transact) {
        try {
            TxnResult<Committed> result = transact.call();
            results.add(result);
            result.error().ifPresent(this::noteStop);
        } catch (TxnException e) {
            exceptions.add(e);
            noteStop(e.error());
        } catch (Exception e) {
            exceptions.add(e);
        } finally {
            Thread.interrupted();
        }
    }

    private void noteStop(TxnError error) {
        if (error.action() == Action.STOP) {
            stopMessage = Optional.of(error.message());
        }
    }

    /** {@return the results of all calls, in order} */
    List<TxnResult<Committed>> results() {
        return List.copyOf(results);
    }

    /** {@return the exceptions of all calls, in order} */
    List<Exception> exceptions() {
        return List.copyOf(exceptions);
    }

    @Override
    public Optional<String> stopMessage() {
        return stopMessage;
    }

    @Override
    public void close() {
        closing = true;
        wakeup.run();
        try {
            thread.join(shutdownTimeout.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
        assertThat(calls).as("the thread of the loop").succeedsWithin(Duration.ofMinutes(1));
    }
}
