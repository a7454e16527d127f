package io.github.kafkatxn.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuilderClassLoaderTest {
    @TempDir
    Path folder;

    @Test
    void resourcesComeFirstFromTheRunningThreadAndEachOnlyOnce() throws IOException {
        try (var common = loader("common", null, "all");
                var ofBuilder = loader("builder", common, "all", "both", "one");
                var ofRunner = loader("runner", common, "all", "both")) {
            BuilderClassLoader builder = ContextClassLoader.with(ofBuilder, BuilderClassLoader::new);

            ClassLoader used = used(builder, ofRunner);

            assertThat(used.getResourceAsStream("both")).hasContent("runner");
            assertThat(used.getResourceAsStream("one")).hasContent("builder");
            assertThat(used.resources("all")).hasSize(3);
            assertThat(used(builder, ofRunner)).isSameAs(used);
            assertThat(used(builder, used)).isSameAs(used);
        }
    }

    /** Frameworks find their state by the identity of the context class loader. */
    @Test
    void aThreadThatFindsTheClassesKeepsItsLoader() throws IOException {
        BuilderClassLoader builder = new BuilderClassLoader();
        try (var child = loader("child", Thread.currentThread().getContextClassLoader())) {
            assertThat(used(builder, child)).isSameAs(child);
        }
    }

    private static ClassLoader used(BuilderClassLoader builder, ClassLoader ofThread) {
        return ContextClassLoader.with(ofThread, () -> builder.call(Thread.currentThread()::getContextClassLoader));
    }

    private URLClassLoader loader(String name, ClassLoader parent, String... resources) throws IOException {
        Path root = Files.createDirectory(folder.resolve(name));
        for (String resource : resources) {
            Files.writeString(root.resolve(resource), name);
        }
        return new URLClassLoader(new URL[] {root.toUri().toURL()}, parent);
    }
}
