package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** A project with another kafka-clients than the cluster needs, for example because Spring Boot manages the version. */
@Tag("exhaustive")
class OlderKafkaClientsTest {

    @Test
    void withTheOldestClientTheStartNamesTheOtherArtifact() throws Exception {
        try (ClientLoader oldest = ClientLoader.ofOldestVersion()) {
            assertThatThrownBy(() -> oldest.call(Application.class, "run"))
                    .cause()
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("depend on kafka-txn-cluster");
        }
    }

    @Test
    void withItsOwnClientTheClusterRuns() throws Exception {
        try (ClientLoader own = ClientLoader.with(List.of())) {
            assertThat(own.call(Application.class, "run")).isEqualTo(1);
        }
    }

    /** kafka-clients 4.3 has {@link ImplicitLinkedHashCollection} in another package. Only a node needs it. */
    @Test
    void aClassThatOnlyANodeMissesNamesTheOtherArtifact() throws Exception {
        URL[] jars = Stream.of(ReferenceCluster.class, ImplicitLinkedHashCollection.class, Logger.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (var older = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.startsWith(ImplicitLinkedHashCollection.class.getName())) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        }) {
            var start = older.loadClass(ReferenceCluster.class.getName()).getMethod("start");

            assertThatThrownBy(() -> start.invoke(null)).cause().hasMessageContaining("depend on kafka-txn-cluster");
        }
    }

    /** Runs in the loader with the other client. */
    public static final class Application {
        private Application() {}

        /** {@return the number of records that the cluster has stored} */
        public static int run() {
            try (ReferenceCluster kafka = ReferenceCluster.start()) {
                kafka.createTopics("orders");
                kafka.produce("orders", "alice", "100");
                return kafka.records("orders").size();
            }
        }
    }
}
