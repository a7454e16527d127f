package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.OutageExceptions;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Recognises exceptions that mean that another system is unavailable. This is the default of
 * {@link ProcessorBuilder#outage}.
 */
public final class Outages {
    private Outages() {}

    /**
     * Whether an exception means that another system does not work at the moment: a connection that is refused, reset
     * or times out, a failed TLS handshake, an unknown host, a timeout of a {@code Future}, a connection error of an
     * HTTP client, or a transient or connection error of SQL. Looks at this exception only, not at its causes.
     *
     * <p>Kafka's {@link TimeoutException}, {@link DisconnectException} and {@link ThrottlingQuotaExceededException} are
     * outages too. Serdes throw them if a schema registry is unavailable or overloaded. Confluent's
     * {@code RestClientException} is an outage if its HTTP status is 401, 408, 429 or 5xx.
     *
     * <p>The exceptions of Spring's HTTP clients and of Feign for the statuses 429, 502, 503 and 504 are outages, and
     * so is the {@code ServiceUnavailableException} of Jakarta REST. So are the timeouts and connection errors of
     * Spring Data.
     *
     * @param exception what a transform threw, or one of its causes
     * @return whether to wait for the other system
     */
    public static boolean isOutage(Throwable exception) {
        return OutageExceptions.isOutage(exception);
    }
}
