package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import io.github.kafkatxn.spring.WebShop.Stack;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ConfigurableApplicationContext;

/** A form of another site changes nothing through Actuator, and all other requests work. */
@Tag("exhaustive")
class CrossSiteRequestsTest {
    private static final String OTHER_SITE = "http://other.invalid";
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final HttpClient HTTP = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    enum Place {
        USUAL,
        /** Below a prefix, with lazy beans. The application's own endpoint lies below the one for dead letters. */
        RENAMED,
        /** At the root of a separate port, so the application's route has the same path as the endpoint. */
        SEPARATE_PORT
    }

    @Nested
    @ParameterizedClass
    @CsvSource({
        "WEBFLUX, USUAL",
        "WEBFLUX, RENAMED",
        "WEBFLUX, SEPARATE_PORT",
        "JERSEY, RENAMED",
        "JERSEY, SEPARATE_PORT",
        "JERSEY_WITHOUT_RESOURCES, USUAL",
        "MVC, RENAMED",
        "MVC, SEPARATE_PORT"
    })
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class WithAWebServer {
        @Parameter(0)
        Stack stack;

        @Parameter(1)
        Place place;

        private ReferenceCluster kafka;
        private ConfigurableApplicationContext shop;
        private String application;
        private String letters;
        private String processor;
        private String ownEndpoint;

        @BeforeParameterizedClassInvocation
        void start() {
            kafka = ReferenceCluster.start();
            shop = WebShop.start(
                    kafka,
                    stack,
                    switch (place) {
                        case USUAL -> List.of();
                        case RENAMED ->
                            List.of(
                                    "server.servlet.context-path=/shop",
                                    "spring.webflux.base-path=/shop",
                                    "spring.main.lazy-initialization=true",
                                    "management.endpoints.web.path-mapping.deadletters=/letters",
                                    "management.endpoints.web.path-mapping.own=letters/of/shop/own");
                        case SEPARATE_PORT ->
                            List.of(
                                    "management.server.address=127.0.0.1",
                                    "management.server.port=0",
                                    "management.endpoints.web.base-path=/");
                    });
            application = address("local.server.port") + (place == Place.RENAMED ? "/shop" : "");
            String actuator =
                    place == Place.SEPARATE_PORT ? address("local.management.port") : application + "/actuator";
            letters = actuator + (place == Place.RENAMED ? "/letters" : "/deadletters");
            processor = actuator + "/kafkatxn/payments";
            ownEndpoint = place == Place.RENAMED ? letters + "/of/shop/own" : actuator + "/own";
            kafka.produce("orders", "a", "alice");
        }

        @AfterParameterizedClassInvocation
        void stop() {
            shop.close();
            kafka.close();
        }

        @Test
        void aFormOfAnotherSiteChangesNothing() throws Exception {
            int replays = awaitOpenLetter();

            HttpResponse<String> refused = post(letters, "", "Origin", OTHER_SITE);
            assertThat(refused.statusCode()).isEqualTo(403);
            assertThat(refused.body()).contains("the header Origin needs Content-Type: application/json");
            for (String url :
                    List.of(letters, letters + "/payments?action=replay&all=true", processor + "?action=pause")) {
                assertThat(post(url, "", "Origin", "null").statusCode()).as(url).isIn(403, 415);
                for (String type : List.of(FORM, "text/plain;a=\"application/json\"")) {
                    assertThat(post(url, "", "Origin", OTHER_SITE, "Content-Type", type)
                                    .statusCode())
                            .as("%s to %s", type, url)
                            .isIn(403, 415);
                }
                // On a separate port, Spring MVC fails with 500, because it cannot parse this type.
                assertThat(post(
                                        url,
                                        "--a--\r\n",
                                        "Origin",
                                        OTHER_SITE,
                                        "Content-Type",
                                        "multipart/form-data;boundary=a")
                                .statusCode())
                        .as(url)
                        .isIn(403, 415, 500);
            }

            assertThat(kafka.records("replays")).hasSize(replays);
            assertThat(payments(shop).status().state()).isNotEqualTo(State.PAUSED);
        }

        @Test
        void aScriptAndAPageWithJsonReplay() throws Exception {
            int replays = awaitOpenLetter();

            assertThat(post(letters, "", "User-Agent", "curl").statusCode()).isEqualTo(200);
            assertThat(awaitOpenLetter()).isEqualTo(replays + 1);

            String all = "{\"action\":\"replay\",\"all\":true}";
            assertThat(post(
                                    letters + "/payments",
                                    all,
                                    "Origin",
                                    OTHER_SITE,
                                    "Content-Type",
                                    "application/json;charset=UTF-8")
                            .statusCode())
                    .isEqualTo(200);
            assertThat(kafka.records("replays")).hasSize(replays + 2);
        }

        @Test
        void readsAndTheRoutesOfTheApplicationAcceptAnotherSite() throws Exception {
            assertThat(send(request(letters, "Origin", OTHER_SITE)).statusCode())
                    .isEqualTo(200);
            HttpResponse<String> own = post(ownEndpoint, "", "Origin", OTHER_SITE);
            assertThat(own.body()).isEqualTo("own");
            if (stack == Stack.WEBFLUX) {
                assertThat(own.headers().firstValue("Shop")).hasValue("open");
            }
            if (stack != Stack.JERSEY_WITHOUT_RESOURCES) {
                assertThat(post(application + "/deadletters", "", "Origin", OTHER_SITE, "Content-Type", FORM)
                                .body())
                        .isEqualTo("own");
            }
        }

        /** {@return the number of replays so far} Each replay becomes a new dead letter. */
        private int awaitOpenLetter() {
            int replays = kafka.records("replays").size();
            eventually().until(() -> kafka.records("orders-dead").size() > replays);
            return replays;
        }

        private String address(String portProperty) {
            return "http://127.0.0.1:" + shop.getEnvironment().getRequiredProperty(portProperty);
        }
    }

    @Test
    void anApplicationWithoutAWebServerRuns() {
        try (var kafka = ReferenceCluster.start();
                var shop = WebShop.start(kafka, Stack.NONE, List.of())) {
            awaitState(shop, State.RUNNING);
            assertThat(shop.getBean(ProcessorsEndpoint.class).statuses()).containsOnlyKeys("payments");
        }
    }

    private static HttpResponse<String> post(String url, String body, String... headers) throws Exception {
        return send(request(url, headers).POST(BodyPublishers.ofString(body)));
    }

    private static HttpRequest.Builder request(String url, String... headers) {
        return HttpRequest.newBuilder(URI.create(url)).headers(headers).timeout(Duration.ofSeconds(60));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }
}
