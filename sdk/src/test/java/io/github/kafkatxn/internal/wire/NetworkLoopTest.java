package io.github.kafkatxn.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests errors of the network client. */
@Timeout(180)
class NetworkLoopTest {
    private final CountDownLatch polled = new CountDownLatch(1);
    private final List<Object> disconnected = new ArrayList<>();

    /** The caller then uses KafkaProducer. After a DisconnectException it would repeat the request. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCallerReceivesALinkageErrorUnchanged(boolean connected) throws InterruptedException {
        NoSuchMethodError linkageError = new NoSuchMethodError("poll");
        assertThat(failure(linkageError, connected)).isSameAs(linkageError);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCallerReceivesOtherErrorsAsDisconnectException(boolean connected) throws InterruptedException {
        IllegalStateException error = new IllegalStateException("test error");
        assertThat(failure(error, connected))
                .isInstanceOf(DisconnectException.class)
                .hasCause(error);
    }

    /** Otherwise the next use of the connection would send the request. */
    @Test
    void aTimedOutRequestClosesItsConnection() {
        PendingRequest request = request();
        loop(new IllegalStateException("test error"), true).sendOnCallingThread(request, Deadline.in(Duration.ZERO));

        assertThat(request.isDone()).isTrue();
        assertThat(request.withdraw()).as("withdrawn after it was sent").isFalse();
        assertThat(disconnected).containsExactly("0");
    }

    /** The caller concludes that no request can arrive late. */
    @Test
    void aWithdrawnRequestIsNeverSent() {
        PendingRequest request = request();
        assertThat(request.withdraw()).isTrue();

        loop(new IllegalStateException("test error"), true).sendOnCallingThread(request, Deadline.in(Duration.ZERO));

        assertThat(disconnected).as("connections with a request").isEmpty();
    }

    /** If the interrupt flag stayed set, the thread would run without waiting. */
    @Test
    void theNetworkThreadClearsItsInterruptFlag() throws InterruptedException {
        NetworkLoop loop = loop(new IllegalStateException("test error"), false);
        Thread thread = new Thread(loop);
        thread.start();
        thread.interrupt();
        while (thread.isInterrupted()) {
            thread.join(1);
        }
        loop.close();
        thread.join();
    }

    /** The client closes idle connections only during a poll. */
    @Test
    void theNetworkThreadPollsWithoutARequest() throws InterruptedException {
        NetworkLoop loop = loop(new IllegalStateException("test error"), true);
        Thread thread = new Thread(loop);
        thread.start();

        boolean hasPolled = polled.await(30, TimeUnit.SECONDS);

        loop.close();
        thread.join();
        assertThat(hasPolled).isTrue();
    }

    /** The thread ends because it cannot log the exception. */
    @Test
    void requestsFailAfterTheNetworkThreadHasEnded() throws InterruptedException {
        NetworkLoop loop = loop(
                new IllegalStateException() {
                    @Override
                    public String getMessage() {
                        throw new IllegalStateException("no message");
                    }
                },
                false);
        Thread thread = new Thread(loop);
        thread.setUncaughtExceptionHandler((ended, reason) -> {});
        thread.start();
        PendingRequest request = request();
        loop.submit(request);
        thread.join();
        PendingRequest next = request();
        loop.submit(next);

        assertThat(request.isDone()).isTrue();
        assertThat(next.isDone()).isTrue();
    }

    /** Sends a request while poll throws an exception. With a ready connection, the calling thread sends it. */
    private @Nullable Throwable failure(Throwable pollError, boolean connected) throws InterruptedException {
        NetworkLoop loop = loop(pollError, connected);
        PendingRequest request = request();
        assertThat(loop.sendOnCallingThread(request, Deadline.in(Duration.ofSeconds(60))))
                .isEqualTo(connected);
        assertThat(request.isDone()).isEqualTo(connected);
        Thread thread = new Thread(loop);
        thread.start();
        if (!connected) {
            loop.submit(request);
        }
        Throwable failure =
                request.response.handle((response, reason) -> reason).join();
        loop.close();
        thread.join();
        return failure;
    }

    private NetworkLoop loop(Throwable pollError, boolean connected) {
        return new NetworkLoop(
                client(pollError, connected),
                new KnownBrokers(
                        BrokerConnections.config(ClientSettings.of(
                                Map.of("bootstrap.servers", "localhost:1", "transactional.id", "id"))),
                        Optional.empty()),
                1_000,
                true);
    }

    private PendingRequest request() {
        return new PendingRequest(new Node(0, "localhost", 1), new MetadataRequest.Builder(List.of("t"), false));
    }

    private KafkaClient client(Throwable pollError, boolean connected) {
        return (KafkaClient) Proxy.newProxyInstance(
                KafkaClient.class.getClassLoader(),
                new Class<?>[] {KafkaClient.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "poll" -> {
                        polled.countDown();
                        throw pollError;
                    }
                    case "ready" -> true;
                    case "isReady" -> connected;
                    case "connectionDelay" -> 0L;
                    case "disconnect" -> {
                        disconnected.add(arguments[0]);
                        yield null;
                    }
                    default -> null;
                });
    }
}
