package io.github.kafkatxn.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.processor.Processor;
import java.io.File;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged modules with a copy of the SDK whose manifest has another version. */
class MixedVersionsTest {
    private static final Package SDK = Processor.class.getPackage();

    @TempDir
    private Path folder;

    @Test
    void theJdbcModuleNamesBothVersions() throws Exception {
        try (var loader = withSdk(SDK.getImplementationTitle(), "99.0")) {
            assertThatThrownBy(() -> database(loader))
                    .rootCause()
                    .hasMessageContainingAll("kafka-txn-jdbc " + SDK.getImplementationVersion(), "uses 99.0");
        }
    }

    @Test
    void theStarterNamesBothVersions() throws Exception {
        try (var loader = withSdk(SDK.getImplementationTitle(), "99.0")) {
            Thread.currentThread().setContextClassLoader(loader);
            var run = loader.loadClass("org.springframework.boot.SpringApplication")
                    .getMethod("run", Class.class, String[].class);

            assertThatThrownBy(() -> run.invoke(null, Object.class, new String[0]))
                    .rootCause()
                    .hasMessageContainingAll("starter " + SDK.getImplementationVersion(), "uses 99.0");
        } finally {
            Thread.currentThread().setContextClassLoader(getClass().getClassLoader());
        }
    }

    @Test
    void theSameVersionIsAccepted() throws Exception {
        assertThat(database(getClass().getClassLoader())).isInstanceOf(Database.class);
    }

    @Test
    void theVersionOfAnApplicationThatContainsTheSdkIsIgnored() throws Exception {
        try (var loader = withSdk("payments", "99.0")) {
            assertThat(database(loader)).isNotNull();
        }
    }

    private static Object database(ClassLoader loader) throws Exception {
        Object dataSource =
                Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (proxy, method, args) -> null);
        return loader.loadClass(Database.class.getName())
                .getMethod("of", DataSource.class)
                .invoke(null, dataSource);
    }

    private URLClassLoader withSdk(String title, String version) throws Exception {
        URL original = Processor.class.getProtectionDomain().getCodeSource().getLocation();
        Path copy = Files.copy(Path.of(original.toURI()), folder.resolve("sdk.jar"));
        try (var jar = FileSystems.newFileSystem(copy)) {
            Files.write(
                    jar.getPath("META-INF/MANIFEST.MF"),
                    List.of("Implementation-Title: " + title, "Implementation-Version: " + version));
        }
        List<URL> classPath = new ArrayList<>(List.of(copy.toUri().toURL()));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
}
