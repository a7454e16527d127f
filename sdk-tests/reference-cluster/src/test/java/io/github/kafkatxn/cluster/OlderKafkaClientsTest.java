package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

@Tag("exhaustive")
class OlderKafkaClientsTest {

    /** Older versions of kafka-clients have {@link ImplicitLinkedHashCollection} in another package. */
    @Test
    void aMissingClassOfKafkaClientsNamesTheOtherArtifact() throws Exception {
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
}
