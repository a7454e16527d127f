package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.RejectedRecordException;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.util.List;
import java.util.stream.Stream;
import org.glassfish.jersey.server.ResourceConfig;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.Order;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.http.ResponseEntity;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;

/** A whole application on loopback ports, whose processor rejects each order. */
final class WebShop {
    private static final String MVC_CLASSES = "org.springframework.web.servlet";
    private static final String WEBFLUX_CLASSES = "org.springframework.web.reactive";
    private static final String JERSEY_CLASSES = "org.glassfish.jersey";

    /** All stacks but two have a route {@code /deadletters} of the application. */
    enum Stack {
        MVC,
        WEBFLUX,
        JERSEY,
        JERSEY_WITHOUT_RESOURCES,
        NONE
    }

    private WebShop() {}

    static ConfigurableApplicationContext start(ReferenceCluster kafka, Stack stack, List<String> properties) {
        kafka.createTopics("orders:1", "orders-dead:1", "replays:1");
        SpringApplicationBuilder application = switch (stack) {
            case MVC ->
                application(WebApplicationType.SERVLET, WEBFLUX_CLASSES, JERSEY_CLASSES)
                        .sources(OwnController.class);
            case WEBFLUX ->
                application(
                                WebApplicationType.REACTIVE,
                                MVC_CLASSES,
                                JERSEY_CLASSES,
                                "jakarta.servlet",
                                "org.apache.catalina")
                        .sources(OwnController.class, OwnAdvice.class);
            case JERSEY ->
                application(WebApplicationType.SERVLET, MVC_CLASSES, WEBFLUX_CLASSES)
                        .sources(OwnResources.class);
            case JERSEY_WITHOUT_RESOURCES -> application(WebApplicationType.SERVLET, MVC_CLASSES, WEBFLUX_CLASSES);
            case NONE ->
                application(WebApplicationType.NONE, "org.springframework.web", JERSEY_CLASSES, "jakarta.servlet");
        };
        return application
                .properties(
                        "spring.application.name=shop",
                        "kafka-txn.processors.payments.group-id=shop.payments",
                        "spring.main.banner-mode=off",
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                        "spring.kafka.consumer.fetch-max-wait=20ms",
                        "kafka-txn.processors.payments.preflight-timeout=60s",
                        "kafka-txn.processors.payments.dead-letter-topic=orders-dead",
                        "kafka-txn.processors.payments.replay-topic=replays",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "server.shutdown=immediate",
                        "management.endpoints.web.exposure.include=deadletters,kafkatxn,own",
                        "management.endpoint.deadletters.access=unrestricted",
                        "management.endpoint.kafkatxn.access=unrestricted")
                .properties(properties.toArray(String[]::new))
                .run();
    }

    private static SpringApplicationBuilder application(WebApplicationType type, String... hiddenPackages) {
        Stream<String> unused =
                Stream.of("org.springframework.jdbc", "org.hibernate", "io.opentelemetry", "io.micrometer.tracing");
        var classes = new FilteredClassLoader(
                Stream.concat(unused, Stream.of(hiddenPackages)).toArray(String[]::new));
        return new SpringApplicationBuilder(new DefaultResourceLoader(classes), Payments.class)
                .web(type)
                .registerShutdownHook(false);
    }

    @EnableAutoConfiguration
    @Import(OwnEndpoint.class)
    static class Payments {
        @Bean
        ProcessorDefinition payments() {
            return processor -> processor.on(ORDERS, (order, outputs) -> {
                throw new RejectedRecordException("cannot pay");
            });
        }
    }

    @Endpoint(id = "own")
    static class OwnEndpoint {
        @WriteOperation
        public String write() {
            return "own";
        }
    }

    @RestController
    static class OwnController {
        @PostMapping("/deadletters")
        String post() {
            return "own";
        }
    }

    /** WebFlux applies this advice to Actuator too. */
    @ControllerAdvice
    @Order(0)
    static class OwnAdvice {
        @ModelAttribute
        void addHeader(ServerWebExchange exchange) {
            exchange.getResponse().getHeaders().set("Shop", "open");
        }

        @ExceptionHandler(RuntimeException.class)
        ResponseEntity<String> handleAll(RuntimeException exception) {
            return ResponseEntity.status(
                            exception instanceof ErrorResponse known
                                    ? known.getStatusCode().value()
                                    : 500)
                    .build();
        }
    }

    static class OwnResources {
        @Bean
        ResourceConfig resources() {
            return new ResourceConfig(OwnResource.class);
        }
    }

    @Path("/deadletters")
    public static class OwnResource {
        @POST
        public String post() {
            return "own";
        }
    }
}
