package io.github.kafkatxn.spring;

import jakarta.servlet.http.HttpServletRequest;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Refuses a write request that a form of another site can send through the browser of an operator. Such a request has
 * the header {@code Origin}. It cannot have a JSON content type, unless the application allows that site. A script that
 * sends an empty POST has no {@code Origin}, and passes.
 */
final class CrossSiteRequests implements OperationInvokerAdvisor {
    private static final Pattern JSON =
            Pattern.compile("application/([\\w.-]+\\+)?json\\s*(;.*)?", Pattern.CASE_INSENSITIVE);
    private static final String REFUSAL =
            "a request with the header Origin needs Content-Type: application/json, so nothing was changed";

    private final ObjectProvider<StrictRequests> endpoints;

    CrossSiteRequests(ObjectProvider<StrictRequests> endpoints) {
        this.endpoints = endpoints;
    }

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        if (type != OperationType.WRITE
                || endpoints.stream().noneMatch(own -> own.id().equals(endpoint))) {
            return invoker;
        }
        return context -> context.canResolve(WebServerNamespace.class)
                        && RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                        && mayComeFromForm(current.getRequest())
                ? new WebEndpointResponse<>(Map.of("message", REFUSAL), HttpStatus.FORBIDDEN.value())
                : invoker.invoke(context);
    }

    private static boolean mayComeFromForm(HttpServletRequest request) {
        String type = request.getContentType();
        return request.getHeader(HttpHeaders.ORIGIN) != null
                && (type == null || !JSON.matcher(type).matches());
    }
}
