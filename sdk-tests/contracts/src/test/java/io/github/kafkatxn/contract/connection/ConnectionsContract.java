package io.github.kafkatxn.contract.connection;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs each event against plain clients, the producer, a loop and a processor. */
@Timeout(600)
abstract class ConnectionsContract extends KafkaFixture {
    /** Kafka's default is nine minutes. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    /** Runs a test with the servers of a cluster that has transaction version 1. */
    abstract void withVersion1(ThrowingConsumer<String> test);

    /** Runs a test with three brokers that no other test uses. */
    abstract void withThreeBrokers(ThrowingConsumer<ThreeBrokers> test);

    /**
     * A cluster.
     *
     * @param freezeOne stops a broker without closing its connections; the others take over its partitions
     */
    record ThreeBrokers(String servers, Consumer<List<Service>> freezeOne) {}

    @Test
    void anIdleConnectionThatClosesCostsNothingWithVersion1() {
        withVersion1(servers -> {
            try (Services services = new Services(servers, "localhost")) {
                shortenIdleTimes(services);
                services.all.forEach(service -> service.inEachTransaction =
                        () -> eventually("closed connections").until(() -> service.bootstrap.openConnections() == 0));
                services.start();
                services.commit(4);

                assertThat(services.all).allMatch(service -> service.bootstrap.openConnections() == 0);
                services.assertUndisturbed();
            }
        });
    }

    @Test
    void theBootstrapAddressMayDie() throws IOException {
        assertBootstrapIsNotNeeded(MisroutingProxy.Address::die);
    }

    @Test
    @Tag("nightly")
    void theBootstrapAddressMayFallSilent() throws IOException {
        assertBootstrapIsNotNeeded(MisroutingProxy.Address::fallSilent);
    }

    @Test
    void theBootstrapAddressMayLeadToAnotherCluster() throws IOException {
        try (ReferenceCluster other = ReferenceCluster.start()) {
            assertBootstrapIsNotNeeded(address -> address.leadTo(other.bootstrapServers()));

            assertThat(other.requests().on(ApiKey.TXN_OFFSET_COMMIT).count()).isZero();
        }
    }

    /** The address changes before the first transaction. After a quiet time, the clients need new connections. */
    private void assertBootstrapIsNotNeeded(Consumer<MisroutingProxy.Address> change) throws IOException {
        try (Services services = new Services(servers(), "localhost")) {
            shortenIdleTimes(services);
            services.start();
            services.all.forEach(service -> change.accept(service.bootstrap));
            services.commit(2);
            List<Integer> before = bootstrapConnections(services);
            eventually("a quiet time")
                    .during(IDLE.plusSeconds(2))
                    .until(() -> services.all.stream().allMatch(Service::runs));
            services.commit(2);

            services.assertUndisturbed();
            assertThat(bootstrapConnections(services)).isEqualTo(before);
        }
    }

    @Test
    @Tag("nightly")
    void theBootstrapAddressLeadsToTheNewAddressesOfAllBrokers() throws IOException {
        try (Services services = new Services(servers(), "localhost");
                MisroutingProxy moved = new MisroutingProxy(servers(), "localhost")) {
            services.set("metadata.recovery.rebootstrap.trigger.ms", 5_000);
            services.start();
            services.commit(2);
            for (Service service : services.all) {
                service.bootstrap.die();
                service.bootstrap.leadTo(moved.address(0));
                service.proxy.advertised().forEach(MisroutingProxy.Address::die);
            }
            services.commit(2);

            services.assertEachOnce();
        }
    }

    @Test
    void theFirstAddressOfABrokerMayCloseEachConnection(@TempDir Path folder) throws Exception {
        TwoAddresses.CLOSES_CONNECTIONS.assertSurvived(servers(), folder);
    }

    @Test
    @Tag("nightly")
    void theFirstAddressOfABrokerMayDropEachPacket(@TempDir Path folder) throws Exception {
        TwoAddresses.DROPS_PACKETS.assertSurvived(servers(), folder);
    }

    @Test
    void clientsFindTheClassesOfTheThreadThatBuiltThem() throws IOException {
        try (Services services = new Services(servers(), "localhost")) {
            // Kafka loads the class of such a property each time that it parses the configuration.
            services.set("ssl.engine.factory.class", DefaultSslEngineFactory.class.getName());
            services.start(ClassLoader.getPlatformClassLoader());
            services.commit(2);

            services.assertUndisturbed();
        }
    }

    @Test
    @Tag("nightly")
    void oneOfThreeBrokersMayFreeze() {
        withThreeBrokers(brokers -> {
            try (Services services = new Services(brokers.servers(), "localhost")) {
                services.set("request.timeout.ms", 5_000);
                // The plain clients do not recover from a timeout, so they must outlast the election of new leaders.
                services.all.forEach(service ->
                        service.timeouts.putAll(Map.of("transaction.timeout.ms", 180_000, "max.block.ms", 120_000)));
                services.start();
                services.commit(1);
                brokers.freezeOne().accept(services.all);
                services.commit(4);

                services.assertSettled();
            }
        });
    }

    private static void shortenIdleTimes(Services services) {
        services.set("connections.max.idle.ms", IDLE.toMillis());
        services.set("metadata.max.age.ms", 1_000);
        // On a busy machine, the last connection of a plain client can become idle too, and it would bootstrap again.
        services.set("metadata.recovery.strategy", "none");
    }

    private static List<Integer> bootstrapConnections(Services services) {
        return services.all.stream()
                .map(service -> service.bootstrap.acceptedConnections())
                .toList();
    }

    private String servers() {
        return (String) target().clientConfig().get("bootstrap.servers");
    }
}
