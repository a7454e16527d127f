package io.github.kafkatxn.cluster;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Loads the classes of the tests and of the SDK again, with other versions of kafka-clients or further libraries. Only
 * JDK types can be exchanged between this loader and its caller.
 */
public final class ClientLoader extends URLClassLoader {
    private static final Path CLIENTS = Path.of("..", "apache-kafka", "jars", "target", "clients");

    private ClientLoader(List<Path> jars) throws IOException {
        super(classPath(jars), ClassLoader.getPlatformClassLoader());
    }

    /** {@return a loader with the oldest supported version of kafka-clients} */
    public static ClientLoader ofOldestVersion() throws IOException {
        return with(List.of(CLIENTS.resolve("kafka-clients.jar")));
    }

    /** {@return a loader with a version of kafka-clients that is too old for the SDK} */
    public static ClientLoader ofUnsupportedVersion() throws IOException {
        return with(List.of(CLIENTS.resolve("kafka-clients-unsupported.jar")));
    }

    /** {@return a loader in which these jars replace the other versions of their artifacts} */
    public static ClientLoader with(List<Path> jars) throws IOException {
        return new ClientLoader(jars);
    }

    private static URL[] classPath(List<Path> jars) throws IOException {
        List<String> replaced = jars.stream().map(ClientLoader::artifact).toList();
        List<URL> urls = new ArrayList<>();
        for (Path jar : jars) {
            urls.add(jar.toUri().toURL());
        }
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!replaced.contains(artifact(Path.of(entry)))) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        return urls.toArray(URL[]::new);
    }

    private static String artifact(Path jar) {
        return String.valueOf(jar.getFileName()).replaceFirst("(-\\d.*|-unsupported)?\\.jar$", "");
    }

    /**
     * Calls a static method of a class in this loader.
     *
     * @param type the class, as the caller knows it
     * @param name the name of the method
     * @param arguments only JDK types
     * @return the result of the method
     */
    public Object call(Class<?> type, String name, Object... arguments) throws Exception {
        Method method = Arrays.stream(loadClass(type.getName()).getMethods())
                .filter(candidate -> candidate.getName().equals(name))
                .findFirst()
                .orElseThrow();
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(this);
        try {
            return method.invoke(null, arguments);
        } finally {
            thread.setContextClassLoader(before);
        }
    }
}
