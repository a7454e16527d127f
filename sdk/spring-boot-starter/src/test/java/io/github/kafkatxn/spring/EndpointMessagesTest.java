package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The message of an exception can quote a record, so the endpoint kafkatxn shows it only on request. */
class EndpointMessagesTest {
    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private final AtomicBoolean away = new AtomicBoolean(true);

    private final ProcessorDefinition definition = processor -> processor.on(ORDERS, (order, outputs) -> {
        if (away.get()) {
            throw new OutageException("cannot pay " + order.value(), new IllegalStateException(order.value()));
        }
        throw new RejectedRecordException("cannot pay " + order.value());
    });

    @ParameterizedTest
    @CsvSource({
        "false, *, , ",
        "false, *, kafkatxn, ",
        "false, kafkatxn, , never",
        "true, '*,kafkatxn', , ",
        "true, health, kafkatxn, ",
        "true, *, , always"
    })
    void anAsteriskIsNoRequest(boolean shown, String web, String jmx, String showValues) {
        application(kafka, definition)
                .withPropertyValues(
                        "spring.jmx.enabled=true",
                        "management.endpoints.web.exposure.include=" + web,
                        "management.endpoints.jmx.exposure.include=" + (jmx == null ? "health" : jmx),
                        "management.endpoint.kafkatxn.show-values=" + (showValues == null ? "" : showValues))
                .run(context -> {
                    var endpoint = context.getBean(ProcessorsEndpoint.class);
                    kafka.produce("orders", "a", "alice");

                    eventually().until(() -> endpoint.statuses().toString().contains("OutageException"));
                    assertMessage(endpoint.statuses(), shown);
                    assertMessage(endpoint.control("payments", "resume", null), shown);
                    assertMessage(
                            eventually()
                                    .until(
                                            () -> endpoint.partitions("payments", "partitions")
                                                    .toString(),
                                            text -> text.contains("OutageException")),
                            shown);

                    away.set(false);
                    awaitState(context, State.FAILED);
                    assertThat(endpoint.status("payments").stopReason()).matches("(?s)[A-Z_]+: .+");
                    assertMessage(endpoint.status("payments"), shown);
                });
    }

    private static void assertMessage(Object view, boolean shown) {
        assertThat(view.toString().contains("alice")).as("%s", view).isEqualTo(shown);
    }
}
