package io.github.kafkatxn.spring;

import java.util.Map;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.WebRequest;

/**
 * Explains why Spring MVC cannot read the body of a request to the endpoints. Actuator reads it as a map of texts
 * before it calls {@link StrictRequests}, so it rejects a JSON array. The application's controllers are not affected.
 */
@ControllerAdvice(basePackages = "org.springframework.boot.webmvc.actuate")
final class UnreadableRequests {
    private static final String ROUTE = "org.springframework.web.servlet.HandlerMapping.bestMatchingPattern";

    private final WriteRoutes routes;

    UnreadableRequests(WriteRoutes routes) {
        this.routes = routes;
    }

    @ExceptionHandler
    ResponseEntity<Map<String, String>> explain(HttpMessageNotReadableException exception, WebRequest request) {
        if (!routes.contains(request.getAttribute(ROUTE, RequestAttributes.SCOPE_REQUEST))) {
            throw exception; // Spring then continues as if this method did not exist.
        }
        return ResponseEntity.badRequest()
                .body(Map.of(
                        "message",
                        "the body must be a JSON object without arrays or nested objects. Give several ids as one text"
                                + " with commas. " + exception.getMessage()));
    }
}
