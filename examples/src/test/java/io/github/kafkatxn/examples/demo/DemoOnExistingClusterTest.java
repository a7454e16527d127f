package io.github.kafkatxn.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The demo on a cluster that it has not started. */
@Tag("nightly")
class DemoOnExistingClusterTest extends DemoFixture {

    @Test
    void nothingRemainsOnAnExistingCluster() {
        ApacheKafka kafka = ApacheKafka.shared(2);

        String printed = run("--bootstrap-servers", kafka.bootstrapServers(), "--seconds", "0");

        assertThat(lastLine(printed)).startsWith("exactly-once: ");
        assertThat(printed).doesNotContain("FAULT  killed broker", "full speed");
        assertNothingRemains(kafka, "rows-to-events-");
    }

    @Test
    void aShareGroupLeavesNoLedgerBehind() {
        ApacheKafka kafka = ApacheKafka.shared(2);

        String printed = run("share", "--bootstrap-servers", kafka.bootstrapServers(), "--seconds", "0");

        assertThat(lastLine(printed))
                .matches("exactly-once: input \\d+, committed \\d+, dead-lettered 103, lost 0, duplicated 0");
        assertNothingRemains(kafka, "row-workers-");
    }

    /** The broker applies a deletion some time after the response. */
    private static void assertNothingRemains(ApacheKafka kafka, String prefix) {
        try (Admin admin = Admin.create(kafka.adminConfig())) {
            await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                assertThat(admin.listTopics().names().get()).noneMatch(name -> name.startsWith(prefix));
                assertThat(admin.listGroups().all().get())
                        .noneMatch(group -> group.groupId().startsWith(prefix));
                assertThat(admin.listConfigResources(
                                        Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions())
                                .all()
                                .get())
                        .noneMatch(group -> group.name().startsWith(prefix));
            });
        }
    }
}
