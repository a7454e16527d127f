package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the contracts on one broker of Apache Kafka with TLS. The user worker trusts the broker through an SSL bundle.
 */
@Tag("exhaustive")
@Tag("apache")
class OnApacheKafkaTest extends SecuredClusterContract {
    private static final String PASSWORD = "secret";

    @AutoClose
    private ApacheKafka kafka;

    private Path store;

    @BeforeAll
    void startBroker(@TempDir Path folder) throws Exception {
        store = folder.resolve("broker.p12");
        List<String> keytool = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
        keytool.addAll(List.of(
                "-J-Xmx64m -genkeypair -keyalg EC -dname CN=localhost -ext san=dns:localhost,ip:127.0.0.1".split(" ")));
        keytool.addAll(List.of("-storepass", PASSWORD, "-keystore", store.toString()));
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        kafka = ApacheKafka.builder()
                .user("worker", PASSWORD)
                .brokerProperty("listener.security.protocol.map", "CLIENT:SASL_SSL,CONTROLLER:SASL_PLAINTEXT")
                .brokerProperty("ssl.keystore.location", store.toString())
                .brokerProperty("ssl.keystore.password", PASSWORD)
                .brokerProperty("ssl.truststore.location", store.toString())
                .brokerProperty("ssl.truststore.password", PASSWORD)
                .clientProperty("security.protocol", "SASL_SSL")
                .clientProperty("ssl.truststore.location", store.toString())
                .clientProperty("ssl.truststore.password", PASSWORD)
                .quickStart()
                .longBrokerSessionTimeout()
                .start();
    }

    @Override
    Map<String, Object> adminConfig() {
        return kafka.adminConfig();
    }

    @Override
    String[] protocolProperties() {
        return new String[] {
            "spring.kafka.security.protocol=SASL_SSL",
            "spring.kafka.ssl.bundle=kafka",
            "spring.ssl.bundle.jks.kafka.truststore.location=" + store.toUri(),
            "spring.ssl.bundle.jks.kafka.truststore.password=" + PASSWORD
        };
    }

    @Override
    int transactionVersion() {
        return 2;
    }

    @Nested
    class Lifecycle extends LifecycleContract {
        Lifecycle() {
            super(adminConfig());
        }
    }

    @Nested
    class Serdes extends SerdesContract {
        Serdes() {
            super(adminConfig());
        }
    }
}
