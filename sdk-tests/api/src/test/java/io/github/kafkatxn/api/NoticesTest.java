package io.github.kafkatxn.api;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A dependency can bundle libraries that its POM does not name, so this test starts from the files of a shaded jar. */
class NoticesTest {
    /** How the path of a file begins, and the name of its library in the notices. The longest match counts. */
    private static final Map<String, String> LIBRARIES = Map.ofEntries(
            entry("kafka/clients/", "kafka-clients"),
            entry("kafka/common/", "kafka-clients"),
            entry("kafka/server/", "kafka-clients"),
            entry("kafka/shaded/com/google/protobuf/", "protobuf"),
            entry("kafka/shaded/io/opentelemetry/proto/", "opentelemetry-proto"),
            entry("kafka/shaded/org/apache/commons/net/", "Commons Net"),
            entry("jackson/core/", "jackson-core"),
            entry("jackson/core/internal/shaded/fdp/", "FastDoubleParser"),
            entry("jackson/core/io/schubfach/", "Schubfach"),
            entry("jackson/jr/", "jackson-jr"),
            entry("com/github/luben/zstd/", "zstd-jni"),
            entry("libzstd-jni", "Zstandard"),
            entry("net/jpountz/", "lz4-java"),
            entry("liblz4-java", "xxHash"),
            entry("xerial/snappy/", "snappy-java"),
            entry("libsnappyjava", "Snappy"),
            entry("snappyjava", "Snappy"),
            entry("io/github/resilience4j/", "resilience4j"),
            entry("commons/io/", "commons-io"),
            entry("jspecify/", "jspecify"),
            entry("picocli/", "picocli"),
            entry("slf4j/", "slf4j"));

    @ParameterizedTest
    @ValueSource(strings = {"../standalone-cluster/target/kafka-txn-cluster.jar", "../../sdk/cli/target/kafka-txn.jar"})
    void theNoticesNameTheLibraryOfEachClassAndEachNativeFile(String path) throws IOException {
        try (var jar = new ZipFile(path)) {
            String[] libraries = jar.stream()
                    .map(ZipEntry::getName)
                    .filter(file -> file.matches(".*\\.(class|so|a|dll|dylib|jnilib)"))
                    .filter(file -> !file.matches("io/github/kafkatxn/(?!shaded/).*"))
                    .map(NoticesTest::libraryOf)
                    .distinct()
                    .toArray(String[]::new);

            assertThat(jar.getInputStream(jar.getEntry("META-INF/THIRD-PARTY.txt")))
                    .asString(StandardCharsets.UTF_8)
                    .contains(libraries);
        }
    }

    private static String libraryOf(String file) {
        // Omits what differs between the two jars, and the folder of a platform.
        String name = file.replaceFirst(
                file.endsWith(".class") ? "^(io/github/kafkatxn/shaded|com/fasterxml|tools|org/apache|org)/" : ".*/",
                "");
        return LIBRARIES.keySet().stream()
                .filter(name::startsWith)
                .max(Comparator.comparingInt(String::length))
                .map(LIBRARIES::get)
                .orElseThrow(() -> new AssertionError("Add the library of " + file
                        + " to this test. If another dependency bundles it, also add it to .mvn/third-party.ftl."));
    }
}
