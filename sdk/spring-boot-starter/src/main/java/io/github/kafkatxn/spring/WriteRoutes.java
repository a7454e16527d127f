package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.web.EndpointMapping;
import org.springframework.boot.actuate.endpoint.web.ExposableWebEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;

/**
 * The routes of the starter's write operations. It builds them as Actuator does, because the path of an endpoint is not
 * always their prefix: {@code path-mapping} can have a leading or trailing slash.
 */
final class WriteRoutes {
    private final ObjectProvider<StrictRequests> endpoints;
    private final ObjectProvider<PathMappedEndpoints> paths;

    WriteRoutes(ObjectProvider<StrictRequests> endpoints, ObjectProvider<PathMappedEndpoints> paths) {
        this.endpoints = endpoints;
        this.paths = paths;
    }

    /** @param pattern the pattern with which Spring has matched a request to Actuator */
    boolean contains(@Nullable Object pattern) {
        if (pattern == null) {
            return false;
        }
        String route = new EndpointMapping(pattern.toString()).getPath();
        return paths.stream()
                .anyMatch(mapped -> endpoints.stream()
                        .anyMatch(own -> mapped.getEndpoint(own.id()) instanceof ExposableWebEndpoint endpoint
                                && writesAt(route, new EndpointMapping(mapped.getBasePath()), endpoint)));
    }

    private static boolean writesAt(String route, EndpointMapping base, ExposableWebEndpoint endpoint) {
        return endpoint.getOperations().stream()
                .filter(operation -> operation.getType() == OperationType.WRITE)
                .map(operation ->
                        base.createSubPath(operation.getRequestPredicate().getPath()))
                .anyMatch(route::equals);
    }
}
