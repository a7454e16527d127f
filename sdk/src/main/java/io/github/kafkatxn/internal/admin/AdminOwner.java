package io.github.kafkatxn.internal.admin;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.internal.config.ClientCreationException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.jspecify.annotations.Nullable;

/** Creates and closes one admin client. Each request and each response passes this class. Thread-safe. */
final class AdminOwner {
    private final Supplier<Admin> constructor;

    @GuardedBy("this")
    private @Nullable Admin admin;

    @GuardedBy("this")
    private boolean closed;

    AdminOwner(Supplier<Admin> constructor) {
        this.constructor = constructor;
    }

    /**
     * Makes one call of the client. The thread of the client may call this method too.
     *
     * @throws KafkaException if the client cannot be created
     */
    <K, V> Map<K, CompletableFuture<V>> send(Function<Admin, Map<K, KafkaFuture<V>>> call) {
        Admin client;
        try {
            client = client();
        } catch (KafkaException e) {
            throw ClientCreationException.from("admin client", e) instanceof KafkaException failure ? failure : e;
        }
        Map<K, CompletableFuture<V>> responses = new HashMap<>();
        call.apply(client)
                .forEach((key, response) ->
                        responses.put(key, response.toCompletionStage().toCompletableFuture()));
        return responses;
    }

    /** {@return the client, which is created on the first call} Throws the exception of its constructor. */
    synchronized Admin client() {
        Admin current = admin;
        if (current == null) {
            current = constructor.get();
            admin = current;
            if (closed) {
                current.close(Duration.ZERO);
            }
        }
        return current;
    }

    void close() {
        Admin current;
        synchronized (this) {
            closed = true;
            current = admin;
        }
        // Without the lock, because close waits for the client's thread, and a callback on it may call send().
        if (current != null) {
            current.close(Duration.ZERO);
        }
    }
}
