package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.client.RenewingClient;
import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.failure.Causes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.DisconnectException;

/**
 * Creates and closes an admin client, and replaces it after a refused login. Each request and each response passes this
 * class. Thread-safe.
 */
final class AdminOwner {
    private final RenewingClient<Admin> admin;

    AdminOwner(Supplier<Admin> constructor) {
        this.admin = new RenewingClient<>(
                "the admin client", constructor, client -> client.metrics().values(), Admin::close);
    }

    /**
     * Makes one call of the client. The thread of the client may call this method too.
     *
     * @throws KafkaException if the client cannot be created, or after {@link #close}
     */
    <K, V> Map<K, CompletableFuture<V>> send(Function<Admin, Map<K, KafkaFuture<V>>> call) {
        Admin client;
        try {
            client = client();
        } catch (KafkaException e) {
            throw !admin.isClosed() && ClientCreationException.from("admin client", e) instanceof KafkaException failure
                    ? failure
                    : e;
        }
        Map<K, CompletableFuture<V>> responses = new HashMap<>();
        call.apply(client).forEach((key, response) -> responses.put(key, follow(response)));
        return responses;
    }

    /** A client that another thread is replacing rejects a call as a wrong use, but the next attempt can succeed. */
    private <V> CompletableFuture<V> follow(KafkaFuture<V> response) {
        CompletableFuture<V> result = new CompletableFuture<>();
        var _ = response.whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else if (isClosing(failure) && !admin.isClosed()) {
                result.completeExceptionally(
                        new DisconnectException("the admin client is replaced after a failed authentication", failure));
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /**
     * The client has no exception class for this case, only a text. If that text changes, a question fails instead of
     * being repeated while the SDK replaces its admin client. {@code ErrorClassifierCompletenessTest} finds the text in
     * the jar of the client.
     */
    private static boolean isClosing(Throwable failure) {
        return Causes.of(failure)
                .anyMatch(cause -> cause instanceof IllegalStateException
                        && Causes.message(cause).contains("AdminClient is closing"));
    }

    /** {@return the client, which is created on the first call} Throws the exception of its constructor. */
    Admin client() {
        return admin.get();
    }

    void close() {
        admin.close(Duration.ZERO);
    }
}
