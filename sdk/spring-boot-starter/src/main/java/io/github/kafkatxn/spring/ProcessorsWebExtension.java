package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/** Adds the field {@code topic} to the HTTP route. JMX has no optional parameters, so its operation stays as it is. */
@EndpointWebExtension(endpoint = ProcessorsEndpoint.class)
final class ProcessorsWebExtension {
    private final ProcessorsEndpoint endpoint;

    ProcessorsWebExtension(ProcessorsEndpoint endpoint) {
        this.endpoint = endpoint;
    }

    @WriteOperation
    public ProcessorStatus control(@Selector String name, String action, @Nullable String topic) {
        return endpoint.control(name, action, topic);
    }
}
