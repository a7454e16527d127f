package io.github.kafkatxn.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.spring.ProcessorDefinition;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The published jars keep the signatures that the manual of any release has shown, and name no internal type. The local
 * server and the command-line tool keep their flags.
 */
class ReleasedJarsTest {
    private static final Path CLUSTER_JAR = Path.of("../standalone-cluster/target/kafka-txn-cluster.jar");
    private static final Path TOOL_JAR = Path.of("../../sdk/cli/target/kafka-txn.jar");

    /** One class of each artifact on the class path. */
    private static final Map<String, Class<?>> ARTIFACTS = Map.of(
            "kafka-txn-sdk", Processor.class,
            "kafka-txn-jdbc", Database.class,
            "kafka-txn-spring-boot-starter", ProcessorDefinition.class,
            "kafka-txn-test", ReferenceCluster.class,
            "kafka-txn-apache-kafka", ApacheKafka.class);

    /** Only the library calls this method. Add no other exception. */
    private static final String RELEASED_WITH_INTERNAL_TYPE =
            "io.github.kafkatxn.metrics.TransactionMetrics: public void attach(processor.internal.status.StatusSource)";

    static Set<String> artifacts() {
        return ARTIFACTS.keySet();
    }

    @ParameterizedTest
    @MethodSource("artifacts")
    void signatures(String artifact) throws Exception {
        URL jar = ARTIFACTS.get(artifact).getProtectionDomain().getCodeSource().getLocation();
        check(artifact, Signatures.of(Path.of(jar.toURI()), getClass().getClassLoader()));
    }

    @Test
    void signaturesOfTheShadedCluster() throws Exception {
        try (var loader = loaderOf(CLUSTER_JAR)) {
            check("kafka-txn-cluster", Signatures.of(CLUSTER_JAR, loader));
        }
    }

    private static void check(String artifact, Api signatures) throws IOException {
        assertThat(signatures.usesOfInternalTypes())
                .as("public signatures with an internal type, which a release would have to keep")
                .isSubsetOf(RELEASED_WITH_INTERNAL_TYPE);
        signatures.assertKeepsReleased(artifact, signatures.shownIn(new Manual()));
    }

    @ParameterizedTest
    @MethodSource("artifacts")
    void theManifestHasTheVersion(String artifact) {
        assertThat(ARTIFACTS.get(artifact).getPackage().getImplementationVersion())
                .matches("\\d+\\.\\d+.*");
    }

    @Test
    void theShadedClusterHasAModuleName() {
        assertThat(ModuleFinder.of(CLUSTER_JAR).find("io.github.kafkatxn.standalone"))
                .isPresent();
    }

    @Test
    void theShadedJarsNameTheirLibrariesAndLicences() throws IOException {
        for (Path shaded : Set.of(CLUSTER_JAR, TOOL_JAR)) {
            try (var jar = FileSystems.newFileSystem(shaded)) {
                assertThat(Files.readString(jar.getPath("META-INF/THIRD-PARTY.txt")))
                        .containsPattern("BSD.*zstd-jni")
                        .contains("kafka-clients", "slf4j-simple")
                        .doesNotContain("junit");
                for (String library : List.of("zstd-jni", "libdivsufsort", "snappy", "protobuf")) {
                    assertThat(Files.readString(jar.getPath("META-INF/license/LICENSE." + library + ".txt")))
                            .contains("Copyright");
                }
            }
        }
    }

    @Test
    void eachArtifactOfTheBomIsChecked() throws IOException {
        var published = Pattern.compile("<artifactId>(kafka-txn-.*)</artifactId>")
                .matcher(Files.readString(Path.of("../../sdk/bom/pom.xml")))
                .results()
                .map(match -> match.group(1));

        assertThat(published)
                .filteredOn(artifact -> !ARTIFACTS.containsKey(artifact))
                .containsOnly("kafka-txn-bom", "kafka-txn-cluster");
    }

    @Test
    void aSwitchOnTheActionNeedsNoDefault() {
        assertThat(Action.values())
                .as("the Javadoc of Action promises that no constant is added")
                .hasSize(5);
    }

    @Test
    void serverFlags() throws Exception {
        Api api = new Api();
        try (var loader = loaderOf(CLUSTER_JAR)) {
            addFlags(
                    api,
                    "kafka-txn-cluster",
                    commandLine(loader, "io.github.kafkatxn.shaded.picocli", "standalone.ClusterCommand"));
        }
        api.assertKeepsReleased("server-flags");
    }

    @Test
    void toolFlagsAndExitCodes() throws Exception {
        Api api = new Api();
        try (var loader = loaderOf(TOOL_JAR)) {
            addFlags(api, "kafka-txn", commandLine(loader, "picocli", "cli.KafkaTxnCommand"));
            for (Field code : loader.loadClass("io.github.kafkatxn.cli.Exit").getDeclaredFields()) {
                code.setAccessible(true);
                api.add("exit codes", code.get(null) + " " + code.getName());
            }
        }
        api.assertKeepsReleased("tool-flags");
    }

    /** Asks the picocli in the jar, because {@code --help} would omit a hidden flag. */
    private static Object commandLine(ClassLoader jar, String picocli, String command)
            throws ReflectiveOperationException {
        return jar.loadClass(picocli + ".CommandLine")
                .getConstructor(Object.class)
                .newInstance(jar.loadClass("io.github.kafkatxn." + command));
    }

    private static void addFlags(Api api, String name, Object command) throws ReflectiveOperationException {
        for (Object option : (List<?>) get(get(command, "getCommandSpec"), "options")) {
            for (String flag : (String[]) get(option, "names")) {
                api.add(name, flag + " " + ((Class<?>) get(option, "type")).getSimpleName());
                if ((Boolean) get(option, "negatable")) {
                    api.add(name, flag + " is negatable");
                }
                if ((Boolean) get(option, "required")) {
                    api.addDuty(name, "set " + flag);
                }
            }
        }
        for (Map.Entry<?, ?> subcommand : ((Map<?, ?>) get(command, "getSubcommands")).entrySet()) {
            addFlags(api, name + " " + subcommand.getKey(), subcommand.getValue());
        }
    }

    private static Object get(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }

    /** Loads this project's classes only from the jar, and JUnit from the class path. */
    private URLClassLoader loaderOf(Path jar) throws IOException {
        ClassLoader libraries = new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.startsWith("io.github.kafkatxn.")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        return new URLClassLoader(new URL[] {jar.toRealPath().toUri().toURL()}, libraries);
    }
}
