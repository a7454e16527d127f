package io.github.kafkatxn.producer.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.github.kafkatxn.internal.config.HomeCluster;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

/** Two consumers have the class {@code KafkaConsumer}, and the settings of neither can be read. */
class PolledConsumersTest {
    private final PolledConsumers consumers = new PolledConsumers(new OffsetHistory(), new HomeCluster());

    @Test
    void aConsumerWithUnknownInternalsIsRefused() throws ReflectiveOperationException {
        Consumer<?, ?> consumer = withoutConstructor();
        Field delegate = KafkaConsumer.class.getDeclaredField("delegate");
        delegate.setAccessible(true);
        Class<?> type = delegate.getType();
        delegate.set(consumer, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> null));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> consumers.of(consumer, "id"))
                .withMessageContainingAll("cannot read the settings", "Use kafka-clients 4.1.0 to", "own-offsets.md");
    }

    @Test
    void aMockIsAccepted() throws ReflectiveOperationException {
        assertThat(consumers.of(withoutConstructor(), "id").group).isEqualTo("group");
    }

    /** Mocking libraries and Spring's proxies create their objects in this way. */
    private static Consumer<?, ?> withoutConstructor() throws ReflectiveOperationException {
        Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
        var constructor =
                (Constructor<?>) factory.getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                        .invoke(
                                factory.getMethod("getReflectionFactory").invoke(null),
                                Stubbed.class,
                                Object.class.getConstructor());
        return (Consumer<?, ?>) constructor.newInstance();
    }

    static final class Stubbed extends KafkaConsumer<String, String> {
        Stubbed() {
            super(Map.of(), new StringDeserializer(), new StringDeserializer());
        }

        @Override
        @SuppressWarnings("removal") // A test has no other way to create one.
        public ConsumerGroupMetadata groupMetadata() {
            return new ConsumerGroupMetadata("group");
        }
    }
}
