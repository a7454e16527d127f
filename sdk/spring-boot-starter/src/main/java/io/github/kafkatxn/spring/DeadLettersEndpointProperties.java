package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties of {@link DeadLettersEndpoint}.
 *
 * @param showValues Whether the endpoint shows the keys, values, headers and messages of dead letters. By default it
 *     does so only if management.endpoints.web.exposure.include names it. The name * is not enough. The values always
 *     and never override this.
 */
@ConfigurationProperties("management.endpoint.deadletters")
record DeadLettersEndpointProperties(@Nullable ShowValues showValues) {}
