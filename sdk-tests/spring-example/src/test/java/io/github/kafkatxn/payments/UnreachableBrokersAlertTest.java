package io.github.kafkatxn.payments;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Other consumers of the process have the same meters as that of a processor, whose tags the application chooses. */
@Tag("exhaustive")
@EnabledIf(
        value = "io.github.kafkatxn.payments.Promtool#isInstalled",
        disabledReason = "needs promtool (Debian: prometheus)")
class UnreachableBrokersAlertTest {
    private static final String ALERT = "BrokersUnreachable";

    /** Prometheus treats an empty label like a missing one. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            '',      '',               ''
            billing, '',               ''
            billing, kafkaTxn.billing, kafkaConsumerFactory.lookup
            billing, anything,         kafkaConsumerFactory.lookup
            """)
    void itFiresInAnOutageButNotForAnIdleConsumerOfTheApplication(
            String processor, String ownSpringId, String otherSpringId, @TempDir Path folder) throws Exception {
        String own = responses("billing-0", ownSpringId);
        var values = new HashMap<>(Map.of(
                "kafka_txn_processor_state{state='running',processor='" + processor + "'}",
                1.0,
                responses("lookup", otherSpringId),
                7.0,
                own,
                7.0));
        var before = new Scrape(Map.copyOf(values));
        values.put(own, 27.0);
        Timeline healthy = Timeline.START.repeat(8, before, new Scrape(values));
        var alerts = new Promtool(folder);

        alerts.assertNever(healthy, ALERT);
        alerts.assertFire(healthy.repeat(5, before, before), ALERT);
    }

    private static String responses(String clientId, String springId) {
        return "kafka_consumer_response_total{client_id='" + clientId + "',spring_id='" + springId + "'}";
    }
}
