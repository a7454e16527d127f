package io.github.kafkatxn.cluster.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.RawClient;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** {@link WithKafka} starts the described cluster for each test, and the extension fails tests with unused faults. */
@Timeout(120)
@WithKafka(nodes = 2)
class KafkaExtensionTest {
    private static final List<ReferenceCluster> SEEN = new ArrayList<>();

    @Retention(RetentionPolicy.RUNTIME)
    @WithKafka(nodes = 3, maxVersions = "END_TXN : 4", properties = "socket.request.max.bytes = 1000")
    private @interface OldCluster {}

    @BeforeEach
    void everyTestHasItsOwnCluster(ReferenceCluster cluster) {
        assertThat(SEEN).doesNotContain(cluster);
        SEEN.add(cluster);
    }

    @Test
    void testUsesTheAnnotationOfItsClass(ReferenceCluster cluster) {
        assertThat(cluster.bootstrapServers().split(",", -1)).hasSize(2);
        assertThat(SEEN).contains(cluster);
    }

    @Test
    @OldCluster
    void testUsesAComposedAnnotation(ReferenceCluster cluster) throws IOException {
        assertThat(cluster.bootstrapServers().split(",", -1)).hasSize(3);
        try (RawClient client = RawClient.of(cluster)) {
            ApiVersionsResponseData answer = client.apiVersions();
            assertThat(answer.apiKeys().find(ApiKey.END_TXN.id()).maxVersion()).isEqualTo((short) 4);
            client.write(new byte[] {0, 0, 4, 0});
            assertThat(client.isClosedByNode()).isTrue();
        }
    }

    @Test
    @WithKafka(manualClock = true)
    void annotationOfTheMethodOverridesTheClass(ReferenceCluster cluster, ManualClock clock) {
        assertThat(cluster.bootstrapServers().split(",", -1)).hasSize(1);
        assertThat(clock.millis()).isPositive();
    }

    @Nested
    class NestedClass {
        @Test
        void theClassAroundCounts(ReferenceCluster cluster) {
            assertThat(cluster.bootstrapServers().split(",", -1)).hasSize(2);
        }
    }

    @Test
    void invalidAnnotationValuesAreReported() {
        assertThat(failure("noSuchKey")).hasMessageContaining("API key END_TRANSACTION does not exist");
        assertThat(failure("noProperty")).hasMessageContaining("\"a property\" does not have the format name=value");
        assertThat(failure("unknownProperty"))
                .hasMessageContaining("\"auto.create.topic.enable\" has no effect in this cluster")
                .hasMessageContaining("auto.create.topics.enable");
        assertThat(failure("noNumber")).hasMessage("num.partitions is \"many\", but must be an integer");
        assertThat(failure("noPartition")).hasMessage("num.partitions is 0: it must be from 1 to 9999");
        assertThat(failure("noFlag")).hasMessageContaining("is \"no\": it must be true or false");
        assertThat(failure("noClock", ManualClock.class)).hasMessageContaining("@WithKafka(manualClock = true)");
    }

    @Test
    void unusedFaultFailsATestThatHasNotFailed() {
        assertThat(failure("unusedFault"))
                .hasMessageContaining("never happened")
                .hasMessageContaining("EndTxn");
        assertThat(failure("failsBefore")).hasMessage("its own failure");
    }

    @Test
    void faultWithoutAnEffectFailsATest() {
        assertThat(failure("faultWithoutEffect")).hasMessageContaining("[on(END_TXN)] are incomplete");
    }

    @Test
    void clusterIsClosedAfterATest() {
        assertThat(failure("failsBefore")).isNotNull();

        ReferenceCluster failed = Objects.requireNonNull(BadTests.failed);
        assertThat(failed.faults().rules()).hasSize(1);
        assertThatThrownBy(() -> failed.startNode(0)).hasMessage("the cluster is closed");
        assertThatThrownBy(() -> RawClient.of(failed).close()).isInstanceOf(IOException.class);
    }

    private static Throwable failure(String test) {
        return failure(test, ReferenceCluster.class);
    }

    private static Throwable failure(String test, Class<?> parameter) {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(selectMethod(BadTests.class, test, parameter.getName()))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .build();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create(LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .build())
                .execute(request, listener);
        assertThat(listener.getSummary().getFailures()).hasSize(1);
        return listener.getSummary().getFailures().get(0).getException();
    }

    /**
     * Tests that must fail. The build does not run them, because the class is nested and static and its name does not
     * match.
     */
    static class BadTests {
        static @Nullable ReferenceCluster failed;

        @Test
        @WithKafka(maxVersions = "END_TRANSACTION:4")
        void noSuchKey(ReferenceCluster cluster) {}

        @Test
        @WithKafka(properties = "a property")
        void noProperty(ReferenceCluster cluster) {}

        @Test
        @WithKafka(properties = "auto.create.topic.enable=false")
        void unknownProperty(ReferenceCluster cluster) {}

        @Test
        @WithKafka(properties = "num.partitions=many")
        void noNumber(ReferenceCluster cluster) {}

        @Test
        @WithKafka(properties = "num.partitions=0")
        void noPartition(ReferenceCluster cluster) {}

        @Test
        @WithKafka(properties = "auto.create.topics.enable=no")
        void noFlag(ReferenceCluster cluster) {}

        @Test
        @WithKafka
        void noClock(ManualClock clock) {}

        @Test
        @WithKafka
        void unusedFault(ReferenceCluster cluster) {
            cluster.faults().on(ApiKey.END_TXN).dropAfterHandling();
        }

        @Test
        @WithKafka
        void faultWithoutEffect(ReferenceCluster cluster) {
            cluster.faults().on(ApiKey.END_TXN).times(3);
        }

        @Test
        @WithKafka
        void failsBefore(ReferenceCluster cluster) {
            failed = cluster;
            cluster.faults().on(ApiKey.END_TXN).dropAfterHandling();
            throw new IllegalStateException("its own failure");
        }
    }
}
