package io.github.kafkatxn.spring;

import io.github.kafkatxn.jdbc.Outbox;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Stops the relay while its application context is stopped or paused. The bean of the outbox does the first start and
 * the last stop, because other beans may send while Spring creates or destroys them.
 */
final class OutboxLifecycle implements SmartLifecycle {
    private final Outbox outbox;
    private final ConfigurableApplicationContext context;

    /** The context has stopped the relay, so it must start it again. */
    private volatile boolean paused;

    OutboxLifecycle(Outbox outbox, ConfigurableApplicationContext context) {
        this.outbox = outbox;
        this.context = context;
    }

    @Override
    public void start() {
        if (paused) {
            outbox.start();
            paused = false;
        }
    }

    @Override
    public void stop() {
        if (outbox.isRunning() && !context.isClosed()) {
            paused = true;
            outbox.stop();
        }
    }

    @Override
    public boolean isRunning() {
        return outbox.isRunning();
    }

    /**
     * Stops after web servers, listeners and schedulers, and before Spring Boot suspends a connection pool in phase 0.
     */
    @Override
    public int getPhase() {
        return 1;
    }
}
