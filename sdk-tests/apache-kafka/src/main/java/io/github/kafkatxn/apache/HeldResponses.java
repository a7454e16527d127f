package io.github.kafkatxn.apache;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.protocol.ApiKeys;

/** Responses that a {@link Relay} holds back. Thread-safe. */
public final class HeldResponses implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ApiKeys api;
    private final String clientId;
    private final Consumer<HeldResponses> onClose;
    private final CountDownLatch firstHeld = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    HeldResponses(ApiKeys api, String clientId, Consumer<HeldResponses> onClose) {
        this.api = api;
        this.clientId = clientId;
        this.onClose = onClose;
    }

    /**
     * Waits until the relay holds a response.
     *
     * @throws AssertionError if there is none within 60 seconds
     */
    public void await() {
        try {
            if (!firstHeld.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("no response to " + api + " of client " + clientId + " within " + TIMEOUT);
            }
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted while waiting for a response to " + api, e);
        }
    }

    /** Sends the held responses to the client and stops holding responses. A second call does nothing. */
    @Override
    public void close() {
        onClose.accept(this);
        released.countDown();
    }

    boolean matches(short apiKey, String client) {
        return api.id == apiKey && clientId.equals(client);
    }

    /** Blocks the thread that has read a response until {@link #close()}. */
    void hold() throws InterruptedException {
        firstHeld.countDown();
        released.await();
    }
}
