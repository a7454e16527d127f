package io.github.kafkatxn.serde;

import io.github.kafkatxn.internal.record.OwnSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Gives a serde, a serializer or a deserializer settings of its own, for example those of one topic.
 *
 * <pre>{@code
 * Map<String, String> globalIds = Map.of("apicurio.registry.use-id", "globalId");
 *
 * Topic<String, GenericRecord> invoices =
 *         Topic.of("invoices", Serdes::String, Configured.serde(AvroSerde::new, globalIds));
 * TransactionalProducer<String, GenericRecord> producer = TransactionalProducer.create(
 *         settings, StringSerializer::new, Configured.serializer(AvroKafkaSerializer::new, globalIds));
 * }</pre>
 *
 * <p>The library calls {@code configure} of each object that a supplier returns, with the properties of its client.
 * That call can undo an earlier one, so do not call {@code configure} in a supplier. Wrap the supplier instead. Its
 * objects then receive the properties of the client together with your settings, and your settings take precedence.
 * They receive all other calls unchanged, including {@code close} and those of {@code Monitorable}.
 *
 * <p>The settings apply only in {@code configure}. If you call {@code get()} yourself, also call {@code configure}. No
 * Kafka client receives the settings, and the library resolves no variable of {@code config.providers} in them.
 *
 * <p>Each method copies the map, and returns an immutable supplier. Two such suppliers are equal if they wrap equal
 * suppliers with equal settings.
 */
public final class Configured {
    private Configured() {}

    /**
     * {@return a supplier of serdes with these settings} They apply to the serializer and to the deserializer.
     *
     * @param serde makes a new serde at each call
     * @param settings names and values, as for {@link Serde#configure}
     * @param <T> the type of the keys or values
     * @throws NullPointerException if a name or a value is null
     */
    public static <T> Supplier<Serde<T>> serde(Supplier<? extends Serde<T>> serde, Map<String, ?> settings) {
        return new Wrapping<Serde<T>>(Objects.requireNonNull(serde, "serde"), copy(settings), OwnSettings::serde);
    }

    /**
     * {@return a supplier of serializers with these settings}
     *
     * @param serializer makes a new serializer at each call
     * @param settings names and values, as for {@link Serializer#configure}
     * @param <T> the type of the keys or values
     * @throws NullPointerException if a name or a value is null
     */
    public static <T> Supplier<Serializer<T>> serializer(
            Supplier<? extends Serializer<T>> serializer, Map<String, ?> settings) {
        return new Wrapping<Serializer<T>>(
                Objects.requireNonNull(serializer, "serializer"), copy(settings), OwnSettings::serializer);
    }

    /**
     * {@return a supplier of deserializers with these settings}
     *
     * @param deserializer makes a new deserializer at each call
     * @param settings names and values, as for {@link Deserializer#configure}
     * @param <T> the type of the keys or values
     * @throws NullPointerException if a name or a value is null
     */
    public static <T> Supplier<Deserializer<T>> deserializer(
            Supplier<? extends Deserializer<T>> deserializer, Map<String, ?> settings) {
        return new Wrapping<Deserializer<T>>(
                Objects.requireNonNull(deserializer, "deserializer"), copy(settings), OwnSettings::deserializer);
    }

    private static OwnSettings copy(Map<String, ?> settings) {
        Map<String, Object> copy = new HashMap<>();
        settings.forEach((name, value) -> copy.put(
                Objects.requireNonNull(name, "name of a setting"),
                Objects.requireNonNull(value, () -> "value of the setting " + name)));
        return new OwnSettings(copy);
    }

    /** A lambda would have no {@code equals}, so a processor could not reuse the serdes of an equal {@code Topic}. */
    private record Wrapping<P>(Supplier<? extends P> supplier, OwnSettings settings, BiFunction<OwnSettings, P, P> wrap)
            implements Supplier<P> {
        @Override
        public P get() {
            return wrap.apply(settings, Objects.requireNonNull(supplier.get(), "the supplier has returned null"));
        }
    }
}
