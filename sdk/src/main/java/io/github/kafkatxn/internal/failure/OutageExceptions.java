package io.github.kafkatxn.internal.failure;

import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The exceptions that mean that another system is unavailable. The producer and the processor share this list. */
public final class OutageExceptions {
    /** The packages of the JDK's two clients, OkHttp and the Apache clients 4 and 5. */
    private static final List<String> HTTP_CLIENTS =
            List.of("jdk.internal.net.http.", "sun.net.www.http.", "okhttp3.", "org.apache.http.", "org.apache.hc.");

    /** The exceptions of Spring's HTTP clients, Feign and Jakarta REST for the statuses 429, 502, 503 and 504. */
    private static final Pattern HTTP_STATUSES = Pattern.compile(
            "(org\\.springframework\\.web|feign)\\..*\\$(TooManyRequests|BadGateway|ServiceUnavailable|GatewayTimeout)"
                    + "|jakarta\\.ws\\.rs\\.ServiceUnavailableException");

    /**
     * The exceptions of other libraries for a broken connection, a timeout, or a call that they have not made. They do
     * not always have a cause. Their subclasses count too.
     */
    private static final Set<String> OTHER_LIBRARIES = Set.of(
            // A serializer can throw this exception in a TransactionalProducer or a pool, too.
            "io.github.kafkatxn.processor.OutageException",
            // An application on the module path may lack the module java.net.http.
            "java.net.http.HttpTimeoutException",
            "io.netty.handler.timeout.ReadTimeoutException",
            "io.netty.handler.timeout.WriteTimeoutException",
            "io.netty.channel.unix.Errors$NativeIoException",
            "io.vertx.core.http.HttpClosedException",
            "reactor.netty.http.client.PrematureCloseException",
            "io.github.resilience4j.circuitbreaker.CallNotPermittedException",
            "io.github.resilience4j.bulkhead.BulkheadFullException",
            "io.github.resilience4j.ratelimiter.RequestNotPermitted",
            "redis.clients.jedis.exceptions.JedisConnectionException",
            "org.redisson.client.RedisConnectionException",
            "org.redisson.client.WriteRedisConnectionException",
            "org.redisson.client.RedisTimeoutException",
            "com.rabbitmq.client.AlreadyClosedException",
            "software.amazon.awssdk.core.exception.ApiCallTimeoutException",
            "software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException",
            "io.lettuce.core.RedisConnectionException",
            "io.lettuce.core.RedisCommandTimeoutException",
            "com.mongodb.MongoTimeoutException",
            "com.mongodb.MongoExecutionTimeoutException",
            "com.mongodb.MongoSocketException",
            "com.mongodb.MongoNotPrimaryException",
            "com.mongodb.MongoNodeIsRecoveringException",
            "com.datastax.oss.driver.api.core.AllNodesFailedException",
            "com.datastax.oss.driver.api.core.DriverTimeoutException");

    /** These libraries report an outage only in their message. This matches the class name and the message. */
    private static final Pattern MESSAGES = Pattern.compile("io\\.grpc\\.Status\\w+: (UNAVAILABLE|DEADLINE_EXCEEDED)"
            + "|org\\.hibernate\\.TransactionException: (?i:transaction timeout expired)"
            + "|(redis\\.clients|io\\.lettuce|org\\.redisson)\\.\\S+: "
            + "(LOADING|READONLY|OOM|BUSY|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|Currently not connected"
            + "|No more cluster attempts|Cluster retry deadline|No reachable node)\\b");

    /** Apache's client throws these for an error status, an invalid URL or a redirect loop. */
    private static final Set<String> HTTP_RECORD_ERRORS = Set.of("HttpResponseException", "ClientProtocolException");

    /** Spring Data translates the timeouts and connection errors of Redis, MongoDB and other stores to these. */
    private static final Set<String> SPRING_DATA = Set.of(
            "org.springframework.dao.QueryTimeoutException",
            "org.springframework.dao.DataAccessResourceFailureException",
            "org.springframework.dao.TransientDataAccessResourceException",
            "org.springframework.transaction.TransactionTimedOutException");

    private OutageExceptions() {}

    /**
     * {@return whether an exception means that another system is unavailable}
     *
     * @param exception the exception; its causes are ignored
     */
    public static boolean isOutage(Throwable exception) {
        return exception instanceof SocketException
                || exception instanceof SocketTimeoutException
                || exception instanceof SSLException
                || exception instanceof UnknownHostException
                || exception instanceof java.util.concurrent.TimeoutException
                || exception instanceof TimeoutException
                || exception instanceof DisconnectException
                || exception instanceof ThrottlingQuotaExceededException
                || isSchemaRegistryOutage(exception)
                || HTTP_STATUSES.matcher(exception.getClass().getName()).matches()
                || MESSAGES.matcher(exception.getClass().getName() + ": " + exception.getMessage())
                        .lookingAt()
                || isAwsOutage(exception)
                || Causes.isInstance(exception, OTHER_LIBRARIES)
                || isSpringDataOutage(exception)
                || (exception instanceof IOException && isHttpClientOutage(exception))
                || SqlExceptions.isOutage(exception);
    }

    /**
     * If a proxy accepts a connection and closes it, an HTTP client throws a plain IOException. A deserializer can
     * throw one, too, so this method checks which class has thrown the exception.
     */
    private static boolean isHttpClientOutage(Throwable exception) {
        // An error status, an invalid URL or a response that the application cannot read is not an outage.
        boolean causedByRecord =
                HTTP_RECORD_ERRORS.contains(exception.getClass().getSimpleName())
                        || String.valueOf(exception.getMessage()).startsWith("Too many follow-up requests")
                        || exception.getCause() instanceof RuntimeException;
        // OkHttp and some JSON libraries read with Okio. So this method checks the class that called Okio.
        return !causedByRecord
                && Causes.callers(exception)
                        .dropWhile(name -> name.startsWith("okio."))
                        .limit(1)
                        .anyMatch(name -> HTTP_CLIENTS.stream().anyMatch(name::startsWith));
    }

    /** Checks the HTTP status in the exceptions of the clients of Confluent and Apicurio. */
    private static boolean isSchemaRegistryOutage(Throwable exception) {
        if (exception.getClass().getSimpleName().equals("RestClientException")) {
            return call(exception, "getStatus") instanceof Integer status && isRegistryOutage(status);
        }
        return Causes.isInstance(exception, Set.of("com.microsoft.kiota.ApiException"))
                && Causes.callers(exception).anyMatch(name -> name.startsWith("io.apicurio."))
                && call(exception, "getResponseStatusCode") instanceof Integer status
                && (status == 403 || isRegistryOutage(status));
    }

    private static boolean isRegistryOutage(int status) {
        return status == 401 || status == 408 || status == 429 || status >= 500;
    }

    private static boolean isAwsOutage(Throwable exception) {
        return Causes.isInstance(exception, Set.of("software.amazon.awssdk.core.exception.SdkServiceException"))
                && (Boolean.TRUE.equals(call(exception, "isThrottlingException"))
                        || (call(exception, "statusCode") instanceof Integer status && status >= 502 && status <= 504));
    }

    /** {@return the result of a getter, or null if it is missing} The class of the exception is not a dependency. */
    private static @Nullable Object call(Throwable exception, String getter) {
        try {
            return exception.getClass().getMethod(getter).invoke(exception);
        } catch (ReflectiveOperationException _) {
            return null;
        }
    }

    /** For SQL, the state decides, because Spring also uses these classes for some errors that a record causes. */
    private static boolean isSpringDataOutage(Throwable exception) {
        return Causes.isInstance(exception, SPRING_DATA) && Causes.of(exception).noneMatch(SqlExceptions::isSql);
    }
}
