package io.github.kafkatxn.internal.config;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain ContextClassLoader context class loader} of the thread that has built a producer, a loop or a
 * processor. Kafka's clients load their plugins in their constructors, but this library creates them later, possibly on
 * a thread whose loader lacks those classes. Thread-safe.
 */
public final class BuilderClassLoader {
    private final ClassLoader ofBuilder = current();

    /** Many libraries keep a cache for each context class loader, so repeated calls use the same one. */
    private volatile @Nullable Combined last;

    /** Code with a result. */
    public interface Call<T, E extends Exception> {
        T call() throws E;
    }

    /** Code without a result. */
    public interface Task<E extends Exception> {
        void run() throws E;
    }

    /** Remembers the loader of the calling thread. */
    public BuilderClassLoader() {}

    /**
     * Runs code that finds classes and resources first with the loader of this thread, then with that of the builder.
     * New threads inherit both. Usually the first loader includes the second, and nothing changes.
     */
    public <T, E extends Exception> T call(Call<T, E> code) throws E {
        ClassLoader own = current();
        if (includes(own, ofBuilder)) {
            return code.call();
        }
        Combined both = last;
        if (both == null || !own.equals(both.getParent())) {
            both = new Combined(own, ofBuilder);
            last = both;
        }
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(both);
        try {
            return code.call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Like {@link #call}. */
    public <E extends Exception> void run(Task<E> code) throws E {
        call(() -> {
            code.run();
            return true;
        });
    }

    /** Without a context class loader, Kafka's clients use their own loader. */
    private static ClassLoader current() {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return loader != null ? loader : Objects.requireNonNull(KafkaException.class.getClassLoader());
    }

    private static boolean includes(@Nullable ClassLoader loader, ClassLoader other) {
        return loader != null
                && (loader.equals(other)
                        || includes(loader.getParent(), other)
                        || (loader instanceof Combined both && includes(both.second, other)));
    }

    private static final class Combined extends ClassLoader {
        static {
            registerAsParallelCapable();
        }

        private final ClassLoader second;

        Combined(ClassLoader first, ClassLoader second) {
            super("kafka-txn", first);
            this.second = second;
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            return second.loadClass(name);
        }

        @Override
        protected @Nullable URL findResource(String name) {
            return second.getResource(name);
        }

        /** Returns a resource of a common parent only once. */
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            Map<String, URL> all = new LinkedHashMap<>();
            for (ClassLoader loader : List.of(getParent(), second)) {
                Collections.list(loader.getResources(name)).forEach(url -> all.putIfAbsent(url.toString(), url));
            }
            return Collections.enumeration(all.values());
        }
    }
}
