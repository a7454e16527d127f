package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

class RenewingClientTest {
    private final List<String> events = new ArrayList<>();
    private final LoginMetrics logins = new LoginMetrics();
    private int created;

    private String create() {
        logins.reset();
        events.add("create " + ++created);
        return String.valueOf(created);
    }

    private <T> RenewingClient<T> renewing(Supplier<T> factory) {
        return new RenewingClient<>(
                "the client", factory, client -> logins.all(), (client, timeout) -> events.add("close " + client));
    }

    @Test
    void theFirstCallCreatesTheClient() {
        RenewingClient<String> client = renewing(this::create);
        assertThat(events).isEmpty();

        assertThat(client.get()).isEqualTo("1");
        assertThat(client.get()).isEqualTo("1");
        client.close(Duration.ZERO);

        assertThat(events).containsExactly("create 1", "close 1");
    }

    @Test
    void aRefusedClientIsClosedBeforeItsSuccessorIsCreated() {
        RenewingClient<String> client = renewing(this::create);
        client.get();

        logins.refuse("failed-authentication-total");

        assertThat(client.get()).isEqualTo("2");
        assertThat(events).containsExactly("create 1", "close 1", "create 2");
    }

    /** The close of an admin client waits for its thread, on which a callback may need the client. */
    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void aReplacementDoesNotBlockTheThreadThatItWaitsFor() {
        CompletableFuture<RenewingClient<String>> self = new CompletableFuture<>();
        self.complete(new RenewingClient<>(
                "the client",
                this::create,
                client -> logins.all(),
                (client, timeout) -> events.add("callback receives "
                        + CompletableFuture.supplyAsync(
                                        self.join()::get, Thread.ofPlatform().daemon()::start)
                                .join())));
        self.join().get();
        logins.refuse("failed-authentication-total");

        assertThat(self.join().get()).isEqualTo("2");
        assertThat(events).containsExactly("create 1", "callback receives 1", "create 2");
    }

    /** The key store may be missing, or only partly written, at the moment of its renewal. */
    @Test
    void theNextCallRepeatsAFailedReplacement() {
        RenewingClient<String> client = renewing(() -> {
            if (create().equals("2")) {
                throw new KafkaException("no key store");
            }
            return String.valueOf(created);
        });
        client.get();
        logins.refuse("failed-authentication-total");

        assertThatThrownBy(client::get).hasMessage("no key store");

        assertThat(client.get()).isEqualTo("3");
        assertThat(events).containsExactly("create 1", "close 1", "create 2", "create 3");
    }

    @Test
    void noClientIsCreatedAfterTheClose() {
        RenewingClient<String> client = renewing(this::create);
        client.close(Duration.ZERO);

        assertThatThrownBy(client::get).isInstanceOf(KafkaException.class).hasMessage("the client is closed");
        assertThat(events).isEmpty();
    }

    /** An interrupt would close the file channel that reads a key store. */
    @Test
    void theFactoryRunsWithoutTheInterruptFlag() {
        RenewingClient<Boolean> client = renewing(() -> Thread.currentThread().isInterrupted());
        Thread.currentThread().interrupt();
        boolean interruptedInFactory = client.get();
        boolean interruptedAfterwards = Thread.interrupted();

        assertThat(interruptedInFactory).isFalse();
        assertThat(interruptedAfterwards).isTrue();
    }

    /** The close returns before the client exists, so the thread that creates the client closes it. */
    @Test
    void aCloseDuringTheFactoryClosesTheClientLater() {
        CompletableFuture<RenewingClient<String>> self = new CompletableFuture<>();
        RenewingClient<String> client = renewing(() -> {
            CompletableFuture.runAsync(
                            () -> self.join().close(Duration.ZERO),
                            Thread.ofPlatform().daemon()::start)
                    .join();
            return create();
        });
        self.complete(client);

        client.get();

        assertThat(events).containsExactly("create 1", "close 1");
    }
}
