package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.MongoSocketReadException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.ServerAddress;
import io.github.kafkatxn.internal.failure.OutageExceptions;
import io.github.resilience4j.bulkhead.Bulkhead;
import io.github.resilience4j.bulkhead.BulkheadFullException;
import io.github.resilience4j.circuitbreaker.CallNotPermittedException;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.ratelimiter.RateLimiter;
import io.github.resilience4j.ratelimiter.RequestNotPermitted;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.exceptions.JedisClusterOperationException;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

class OutagesTest {

    static Stream<Throwable> outages() {
        return Stream.of(
                new ConnectException("Connection refused"),
                new SocketException("Connection reset"),
                new SocketTimeoutException("Read timed out"),
                new HttpTimeoutException("request timed out"),
                new SSLHandshakeException("Remote host terminated the handshake"),
                new UnknownHostException("database"),
                new java.util.concurrent.TimeoutException(),
                new TimeoutException("the schema registry has answered with 503"),
                new DisconnectException("the schema registry has answered with 502"),
                new ThrottlingQuotaExceededException("the schema registry has answered with 429"),
                CallNotPermittedException.createCallNotPermittedException(CircuitBreaker.ofDefaults("bank")),
                BulkheadFullException.createBulkheadFullException(Bulkhead.ofDefaults("bank")),
                RequestNotPermitted.createRequestNotPermitted(RateLimiter.ofDefaults("bank")),
                Status.UNAVAILABLE.withDescription("no healthy upstream").asRuntimeException(),
                Status.DEADLINE_EXCEEDED.asException(),
                new JedisConnectionException("Failed to connect to localhost:6379."),
                new JedisDataException("LOADING Redis is loading the dataset in memory"),
                new JedisDataException("READONLY You can't write against a read only replica."),
                new JedisClusterOperationException("No more cluster attempts left."),
                new MongoExecutionTimeoutException(50, "operation exceeded time limit"),
                thrownBy(new IOException("Premature EOF"), "sun.net.www.http.ChunkedInputStream"),
                thrownBy(new EOFException(), "okio.RealBufferedSource", "okhttp3.internal.http1.Http1ExchangeCodec"),
                new MongoTimeoutException("Timed out while waiting for a server"),
                new MongoSocketReadException("Prematurely reached end of stream", new ServerAddress()),
                new SQLTransientConnectionException("no connection in the pool"),
                new SQLException("Connection is closed"),
                poolTimeout(),
                new SQLException("password authentication failed", "28P01"),
                new SQLException("canceling statement due to lock timeout", "55P03"),
                new SQLException("column amount does not exist", "42703"),
                new SQLException("nextval: reached maximum value of sequence", "2200H"),
                new SQLException("canceling statement due to statement timeout", "57014"),
                new SQLException("terminating connection due to idle-in-transaction timeout", "25P03"),
                new SQLException("terminating connection due to transaction timeout", "25P04"),
                new SQLException("the database system is starting up", "57P03"));
    }

    @ParameterizedTest
    @MethodSource("outages")
    void aConnectionThatFailsIsAnOutage(Throwable exception) {
        assertThat(OutageExceptions.isOutage(exception)).isTrue();
    }

    /** As a proxy does whose service is not running. */
    @Test
    void aConnectionThatIsClosedWithoutAnHttpResponseIsAnOutage() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + server.getLocalPort()))
                    .build();
            CompletableFuture<HttpResponse<Void>> response =
                    HttpClient.newHttpClient().sendAsync(request, HttpResponse.BodyHandlers.discarding());
            while (!response.isDone()) {
                server.setSoTimeout(100);
                try (Socket connection = server.accept()) {
                    connection.getInputStream().read(new byte[1_000]);
                } catch (SocketTimeoutException e) {
                    // The client makes only a few attempts.
                }
            }

            assertThatThrownBy(response::get)
                    .cause()
                    .isExactlyInstanceOf(IOException.class)
                    .matches(OutageExceptions::isOutage);
        }
    }

    @Test
    void aResponseThatTheApplicationCannotReadIsNoOutage() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            CompletableFuture<HttpResponse<Integer>> response = HttpClient.newHttpClient()
                    .sendAsync(
                            HttpRequest.newBuilder(URI.create("http://localhost:" + server.getLocalPort()))
                                    .build(),
                            info -> HttpResponse.BodySubscribers.mapping(
                                    HttpResponse.BodySubscribers.ofString(StandardCharsets.UTF_8), Integer::valueOf));
            try (Socket connection = server.accept()) {
                connection
                        .getOutputStream()
                        .write("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx".getBytes(StandardCharsets.UTF_8));

                assertThatThrownBy(response::get).cause().matches(exception -> !OutageExceptions.isOutage(exception));
            }
        }
    }

    /** A deserializer throws an EOFException if a record is too short. */
    @Test
    void otherExceptionsAreNoOutage() {
        assertThat(OutageExceptions.isOutage(new EOFException())).isFalse();
        assertThat(List.of(
                        thrownBy(new EOFException(), "okio.RealBufferedSource", "com.squareup.moshi.JsonUtf8Reader"),
                        thrownBy(
                                new ProtocolException("Too many follow-up requests: 21"),
                                "okhttp3.internal.http.RetryAndFollowUpInterceptor"),
                        new JedisDataException("BUSYKEY Target key name already exists.")))
                .noneMatch(OutageExceptions::isOutage);
        assertThat(OutageExceptions.isOutage(new SQLException("duplicate key", "23505")))
                .isFalse();
        assertThat(OutageExceptions.isOutage(new IllegalStateException("UNAVAILABLE")))
                .isFalse();
        assertThat(OutageExceptions.isOutage(
                        Status.INVALID_ARGUMENT.withDescription("UNAVAILABLE").asRuntimeException()))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "401, true",
        "408, true",
        "429, true",
        "500, true",
        "503, true",
        "403, false",
        "404, false",
        "409, false",
        "422, false"
    })
    void theStatusOfASchemaRegistryDecides(int status, boolean outage) {
        assertThat(OutageExceptions.isOutage(new RestClientException(status))).isEqualTo(outage);
    }

    /** Like the exception of Confluent's client, which is not in Maven Central. */
    public static final class RestClientException extends Exception {
        private static final long serialVersionUID = 1L;

        private final int status;

        RestClientException(int status) {
            this.status = status;
        }

        public int getStatus() {
            return status;
        }
    }

    private static Throwable thrownBy(Throwable exception, String... classes) {
        exception.setStackTrace(Stream.of(classes)
                .map(name -> new StackTraceElement(name, "read", null, 1))
                .toArray(StackTraceElement[]::new));
        return exception;
    }

    private static SQLException poolTimeout() {
        SQLException timeout = new SQLException("Sorry, acquisition timeout!");
        timeout.setStackTrace(
                new StackTraceElement[] {new StackTraceElement("io.agroal.pool.DataSource", "getConnection", null, 1)});
        return timeout;
    }
}
