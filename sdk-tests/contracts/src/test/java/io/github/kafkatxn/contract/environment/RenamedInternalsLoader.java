package io.github.kafkatxn.contract.environment;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.kafkatxn.producer.ProducerSettings;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.Remapper;

/**
 * Imitates a kafka-clients that has renamed some internals. It loads the SDK and one application again, and gives those
 * internals other names in the SDK. Kafka's clients and the cluster stay as they are.
 *
 * <p>A name is a class ({@code Time}), a package ({@code common.requests.*}), a member ({@code Sender.time} or
 * {@code time}), or a metric ({@code request-total}).
 */
final class RenamedInternalsLoader extends URLClassLoader {
    private static final String KAFKA = "org/apache/kafka/";
    private static final String SUFFIX = "Renamed";

    /** The architecture test allows reflection on Kafka's clients only there. */
    private static final String REFLECTING_PACKAGE = "io.github.kafkatxn.internal.client.";

    private static final URL SDK =
            ProducerSettings.class.getProtectionDomain().getCodeSource().getLocation();

    private final String application;
    private final List<String> names;
    private final Set<String> used = ConcurrentHashMap.newKeySet();

    RenamedInternalsLoader(Class<?> application, List<String> names) {
        super(new URL[] {SDK}, application.getClassLoader());
        this.application = application.getName();
        this.names = names;
    }

    /** {@return those of the names that a class of the SDK contains} */
    static Set<String> usedBySdk(List<String> names) throws IOException {
        try (var loader = new RenamedInternalsLoader(ProducerSettings.class, names)) {
            for (JavaClass type : new ClassFileImporter().importUrl(SDK)) {
                loader.renamed(type.getName());
            }
            return loader.used;
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (findResource(fileOf(name)) == null && !name.startsWith(application)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try {
            byte[] changed = renamed(name);
            return defineClass(name, changed, 0, changed.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private byte[] renamed(String type) throws IOException {
        try (InputStream original = getResourceAsStream(fileOf(type))) {
            if (original == null) {
                throw new FileNotFoundException(fileOf(type));
            }
            if (findResource(fileOf(type)) == null) {
                return original.readAllBytes(); // The application scripts its faults with the true names.
            }
            ClassWriter writer = new ClassWriter(0);
            Renaming renaming = new Renaming(type.startsWith(REFLECTING_PACKAGE));
            new ClassReader(original).accept(new ClassRemapper(writer, renaming), 0);
            return writer.toByteArray();
        }
    }

    private static String fileOf(String type) {
        return type.replace('.', '/') + ".class";
    }

    private String rename(String text, Predicate<String> matches) {
        List<String> matching = names.stream().filter(matches).toList();
        used.addAll(matching);
        return matching.isEmpty() ? text : text + SUFFIX;
    }

    private final class Renaming extends Remapper {
        private final boolean reflects;

        Renaming(boolean reflects) {
            super(Opcodes.ASM9);
            this.reflects = reflects;
        }

        @Override
        public String map(String type) {
            if (!type.startsWith(KAFKA)) {
                return type;
            }
            String outer = type.substring(KAFKA.length()).replace('/', '.').replaceFirst("\\$.*", "");
            String itsPackage = outer.replaceFirst("\\w+$", "*");
            return rename(type, name -> name.equals(itsPackage) || outer.endsWith("." + name));
        }

        @Override
        public String mapMethodName(String owner, String method, String descriptor) {
            return owner.startsWith(KAFKA)
                    ? rename(method, name -> (owner + "." + method).endsWith("/" + name))
                    : method;
        }

        @Override
        public Object mapValue(Object constant) {
            if (!(constant instanceof String text)) {
                return super.mapValue(constant);
            }
            boolean mayBeInternal = reflects || text.contains("-");
            return rename(text, name -> mayBeInternal && ("." + name).endsWith("." + text));
        }
    }
}
