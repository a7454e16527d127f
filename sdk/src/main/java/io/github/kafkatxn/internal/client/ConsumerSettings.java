package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ConsumerInternals.read;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;

/** Reads the settings of a {@link KafkaConsumer} of the application, which has no API for them. */
public final class ConsumerSettings {
    private ConsumerSettings() {}

    /**
     * {@return whether this is a working KafkaConsumer} A mock or a generated proxy can have that class too. But it has
     * run no constructor, so its fields are null.
     */
    public static boolean isKafkaConsumer(Consumer<?, ?> consumer) {
        if (consumer instanceof KafkaConsumer) {
            for (Field field : KafkaConsumer.class.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && !isNull(field, consumer)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isNull(Field field, Object owner) {
        try {
            return field.trySetAccessible() && field.get(owner) == null;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field was made accessible", e);
        }
    }

    /**
     * {@return the properties that the consumer needs for exactly-once and does not have, each with its reason}
     *
     * @throws ReflectiveOperationException for a wrapper or a mock. If this version of kafka-clients has other
     *     internals, it can also be a {@code RuntimeException} or a {@code LinkageError}
     */
    public static List<String> needed(Consumer<?, ?> consumer) throws ReflectiveOperationException {
        if (!isKafkaConsumer(consumer)) {
            throw new NoSuchFieldException(consumer.getClass().getName() + " is a wrapper or a mock");
        }
        List<String> needed = new ArrayList<>();
        Object delegate = read(consumer, "delegate");
        Object committer = ConsumerInternals.isClassic(delegate) ? read(delegate, "coordinator") : delegate;
        if ((boolean) read(committer, "autoCommitEnabled")) {
            needed.add("enable.auto.commit=false, or it also commits the offsets of aborted transactions");
        }
        if ((IsolationLevel) read(delegate, "isolationLevel") != IsolationLevel.READ_COMMITTED) {
            needed.add("isolation.level=read_committed, or it also returns aborted records");
        }
        // The constants come from the class of the value, so that Kafka can rename or move that class.
        Object reset = read(read(delegate, "subscriptions"), "defaultResetStrategy");
        if (!List.of(read(reset, "EARLIEST"), read(reset, "NONE")).contains(reset)) {
            needed.add("auto.offset.reset=earliest, or it skips records of each partition that has no committed"
                    + " offset yet. To start at the end, reset the offsets of the group once, before its first start");
        }
        return needed;
    }
}
