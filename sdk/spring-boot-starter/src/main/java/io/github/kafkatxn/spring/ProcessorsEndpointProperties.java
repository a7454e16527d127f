package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties of {@link ProcessorsEndpoint}.
 *
 * @param showValues Whether the endpoint shows the messages of exceptions, which can quote records. By default it does
 *     so only if exposure.include names it. These messages are in stopReason, outage and failure.
 */
@ConfigurationProperties("management.endpoint.kafkatxn")
record ProcessorsEndpointProperties(@Nullable ShowValues showValues) {}
