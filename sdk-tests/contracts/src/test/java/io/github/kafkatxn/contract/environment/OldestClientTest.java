package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectNestedClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectNestedMethod;

import io.github.kafkatxn.cluster.ClientLoader;
import io.github.kafkatxn.contract.processor.ProcessorContracts;
import io.github.kafkatxn.contract.producer.ProducerContracts;
import io.github.kafkatxn.contract.promise.PromiseContracts;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs contracts of the producer and the processor with the {@link OldestVersions} of kafka-clients and the other
 * libraries.
 */
@Tag("exhaustive")
class OldestClientTest {

    @Test
    void theContractsHold() throws Exception {
        try (ReferenceClusterTarget target = ReferenceClusterTarget.start(2);
                ClientLoader oldest = ClientLoader.with(OldestVersions.jars())) {
            List<?> failures = (List<?>)
                    oldest.call(Contracts.class, "run", target.cluster().bootstrapServers());

            assertThat(failures).isEmpty();
        }
    }

    /** Runs in the loader with the old client. The cluster runs outside of it, with the client of this build. */
    public static final class Contracts {
        /** These tests pause the brokers or hold back responses. The loader has only the address of the cluster. */
        private static final List<String> SKIPPED = List.of(
                "onlyCommitIsAllowedAfterAnUnansweredCommit",
                "aNewProducerSettlesACommitInDoubt",
                "aNewProducerDoesNotChangeACompletedCommit",
                "anInterruptWhileCommitWaitsDoesNotStopIt");

        private static String servers = "";

        private Contracts() {}

        public static List<String> run(String bootstrapServers) {
            servers = bootstrapServers;
            SummaryGeneratingListener listener = new SummaryGeneratingListener();
            Skips skips = new Skips();
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(
                                            selectNestedClass(List.of(Producers.class), ProducerContracts.Commit.class),
                                            selectNestedClass(
                                                    List.of(Producers.class), ProducerContracts.Offsets.class),
                                            selectNestedClass(List.of(Producers.class), ProducerContracts.Group.class),
                                            selectNestedClass(
                                                    List.of(Processors.class), ProcessorContracts.Basics.class),
                                            position("lagReachesZeroBehindMarkersAndAbortedRecords"),
                                            position("aConsumerInterceptorMayReplaceThePolledRecords"))
                                    .build(),
                            listener,
                            skips);
            TestExecutionSummary summary = listener.getSummary();
            assertThat(summary.getTestsSucceededCount()).isPositive();
            assertThat(skips.names).containsExactlyInAnyOrderElementsOf(SKIPPED);
            return summary.getFailures().stream()
                    .map(failure -> failure.getTestIdentifier().getUniqueId() + ": " + failure.getException())
                    .toList();
        }

        private static DiscoverySelector position(String name) {
            Class<?> contract = PromiseContracts.Positions.class;
            List<Method> methods = Stream.of(contract.getSuperclass().getDeclaredMethods())
                    .filter(method -> method.getName().equals(name))
                    .toList();
            assertThat(methods).as(name).hasSize(1);
            return selectNestedMethod(List.of(Promises.class), contract, methods.get(0));
        }

        private static KafkaTarget target() {
            return new KafkaTarget() {
                @Override
                public Map<String, Object> clientConfig() {
                    return Map.of("bootstrap.servers", servers);
                }

                @Override
                public int transactionVersion() {
                    return 2;
                }
            };
        }
    }

    /** The reports of the build do not show the skips of an inner launcher. */
    private static final class Skips implements TestExecutionListener {
        final List<String> names = new ArrayList<>();

        @Override
        public void executionSkipped(TestIdentifier test, String reason) {
            names.add(test.getLegacyReportingName().replaceFirst("\\(.*", ""));
        }

        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult result) {
            if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
                executionSkipped(test, "an assumption has failed");
            }
        }
    }

    @OnCluster(OWN)
    static class Promises extends PromiseContracts {
        final KafkaTarget target = Contracts.target();
    }

    @OnCluster(OWN)
    static class Producers extends ProducerContracts {
        final KafkaTarget target = Contracts.target();
    }

    @OnCluster(OWN)
    static class Processors extends ProcessorContracts {
        final KafkaTarget target = Contracts.target();
    }
}
