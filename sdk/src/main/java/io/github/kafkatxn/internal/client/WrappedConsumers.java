package io.github.kafkatxn.internal.client;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Finds the {@link KafkaConsumer} behind a wrapper, such as that of a tracing library. */
public final class WrappedConsumers {
    private WrappedConsumers() {}

    /**
     * {@return the consumer that does the work of a wrapper; otherwise the argument} It follows the fields that contain
     * a consumer. A wrapper can have a second one for other purposes, so only the one with its metrics counts.
     */
    public static Consumer<?, ?> unwrap(Consumer<?, ?> wrapper) throws IllegalAccessException {
        if (wrapper instanceof KafkaConsumer) {
            return wrapper;
        }
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Queue<Object> open = new ArrayDeque<>(List.of(wrapper));
        while (!open.isEmpty()) {
            Object next = open.remove();
            if (next instanceof KafkaConsumer<?, ?> found) {
                if (!Collections.disjoint(
                        found.metrics().values(), wrapper.metrics().values())) {
                    return found;
                }
            } else if (seen.add(next)) {
                open.addAll(delegates(next));
            }
        }
        return wrapper;
    }

    @SuppressWarnings("MixedMutabilityReturnType") // Callers only read the result.
    private static List<Object> delegates(Object owner) throws IllegalAccessException {
        if (Proxy.isProxyClass(owner.getClass())) {
            return List.of(Proxy.getInvocationHandler(owner));
        }
        List<Object> delegates = new ArrayList<>();
        for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())
                        && field.trySetAccessible()
                        && field.get(owner) instanceof Consumer<?, ?> delegate) {
                    delegates.add(delegate);
                }
            }
        }
        return delegates;
    }
}
