package io.github.kafkatxn.spring;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameter;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;

/**
 * Refuses a write request to one endpoint if a field is unknown or null. Actuator would ignore the field, so a misspelt
 * filter would select more letters. Also puts the reason of each refusal into the response, which Spring Boot omits. An
 * answer to a read request for dead letters names its unknown parameters.
 *
 * @param id the endpoint
 * @param route the route that takes fields, for a request that has reached one without any
 */
record StrictRequests(EndpointId id, String route) implements OperationInvokerAdvisor {
    /** Spring Security reads these parameters of a request, and leaves them in it. */
    private static final Set<String> OF_SECURITY = Set.of("_csrf", "access_token");

    static StrictRequests of(String id) {
        return new StrictRequests(EndpointId.of(id), id + "/{name}");
    }

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        if (!endpoint.equals(id)) {
            return invoker;
        }
        if (type != OperationType.WRITE) {
            return context -> withIgnored(invoker.invoke(context), context, parameters);
        }
        return context -> {
            try {
                requireKnownFields(context, parameters);
                requireValues(context);
                return invoker.invoke(context);
            } catch (InvalidEndpointRequestException e) {
                if (!context.canResolve(WebServerNamespace.class)) {
                    throw e; // JMX passes the message on.
                }
                return new WebEndpointResponse<>(
                        Map.of("message", e.getReason()), WebEndpointResponse.STATUS_BAD_REQUEST);
            }
        };
    }

    private @Nullable Object withIgnored(
            @Nullable Object result, InvocationContext context, OperationParameters parameters) {
        if (!id.equals(EndpointId.of(DeadLettersEndpoint.ID)) || !(result instanceof WebEndpointResponse<?> response)) {
            return result;
        }
        Map<String, String> ignored = new TreeMap<>();
        unknownFields(context, parameters).forEach(name -> ignored.put(name, "unknown"));
        Object body = response.getBody();
        return body == null
                ? response
                : new WebEndpointResponse<>(LetterViews.withIgnored(body, ignored), response.getStatus());
    }

    private static List<String> unknownFields(InvocationContext context, OperationParameters parameters) {
        return context.getArguments().keySet().stream()
                .filter(name -> !OF_SECURITY.contains(name))
                .filter(name ->
                        parameters.stream().noneMatch(each -> each.getName().equals(name)))
                .sorted()
                .toList();
    }

    /**
     * A script with an unset variable sends null. Without its field, a dry run would discard letters, a filter would
     * select more of them, and the pause of a topic would pause the whole processor.
     */
    private static void requireValues(InvocationContext context) {
        List<String> empty = context.getArguments().entrySet().stream()
                .filter(field -> field.getValue() == null)
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        if (!empty.isEmpty()) {
            String message = (empty.size() == 1
                            ? "the field " + empty.getFirst() + " is"
                            : "the fields " + String.join(", ", empty) + " are")
                    + " null, so nothing was changed. Give each field a value, or omit it";
            throw new InvalidEndpointRequestException(message, message);
        }
    }

    private void requireKnownFields(InvocationContext context, OperationParameters parameters) {
        List<String> unknown = unknownFields(context, parameters);
        if (unknown.isEmpty()) {
            return;
        }
        List<String> fields = parameters.stream()
                .filter(each -> each.getAnnotation(Selector.class) == null)
                .map(OperationParameter::getName)
                .toList();
        String message = "the request has the unknown " + (unknown.size() == 1 ? "field " : "fields ")
                + String.join(", ", unknown) + ", so nothing was changed. "
                + (fields.isEmpty()
                        ? "This route takes no fields; send them to " + route + ", with the name of the processor"
                        : "This route takes " + String.join(", ", fields));
        throw new InvalidEndpointRequestException(message, message);
    }
}
