package io.github.kafkatxn.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.spi.ToolProvider;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests can use the packaged jar with any version of kafka-clients and JUnit, at any position in the class path. */
@Timeout(120)
class PackagedJarIT {
    private static final Path TARGET = Path.of("target");
    private static final Path JAR = TARGET.resolve("kafka-txn-cluster.jar");

    /** Each client runs once. The version of JUnit and the order of the jars alternate. */
    static Stream<List<Path>> classPaths() throws IOException {
        List<Path> clients = jars("kafka-clients");
        List<Path> junit = jars("junit");
        return IntStream.range(0, clients.size()).mapToObj(i -> {
            Path runner = junit.get(i / 2 % junit.size());
            return i % 2 == 0 ? List.of(clients.get(i), JAR, runner) : List.of(JAR, clients.get(i), runner);
        });
    }

    private static List<Path> jars(String name) throws IOException {
        try (Stream<Path> jars = Files.list(TARGET.resolve("clients"))) {
            return jars.filter(jar -> jar.getFileName().toString().startsWith(name))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("classPaths")
    @Tag("exhaustive")
    void theTestsOfAUserPass(List<Path> jars) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (Path jar : jars) {
            classPath.add(jar.toUri().toURL());
        }
        classPath.add(jars("slf4j-api").get(0).toUri().toURL()); // The client needs it.
        classPath.add(TARGET.resolve("test-classes").toUri().toURL());
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            ToolProvider junit = ServiceLoader.load(ToolProvider.class, loader).stream()
                    .map(ServiceLoader.Provider::get)
                    .filter(tool -> tool.name().equals("junit"))
                    .findAny()
                    .orElseThrow();
            StringWriter report = new StringWriter();
            PrintWriter out = new PrintWriter(report);

            int status = junit.run(
                    out,
                    out,
                    "execute",
                    "--include-engine=junit-jupiter",
                    "--fail-if-no-tests",
                    "--select-class=" + OtherClient.class.getName());

            assertThat(status).as("%s", report).isZero();
        } finally {
            Thread.currentThread().setContextClassLoader(getClass().getClassLoader());
        }
    }

    @Test
    void theJarIsSmallerThan12Megabytes() throws IOException {
        assertThat(Files.size(JAR)).isLessThan(12_000_000);
    }
}
