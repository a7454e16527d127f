package io.github.kafkatxn.internal.client;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * Refuses interceptors that may expect objects where the clients have only bytes. A mask for {@code String} fails
 * there, and Kafka sends the unmasked record. A mask for {@code Object} that tests with {@code instanceof} does not
 * even fail, and looks like an interceptor for tracing, which works. So an interceptor must either declare
 * {@code byte[]}, or the application must name it in {@link #FIT}.
 *
 * <p>Call the methods on a thread whose context class loader has the interceptors.
 */
public final class ByteInterceptors {
    /** The client property that lists the classes which work with bytes, whatever they declare. */
    private static final String FIT = "kafkatxn.byte.interceptors";

    /** The consumer's property has the same name. */
    private static final String INTERCEPTORS = ProducerConfig.INTERCEPTOR_CLASSES_CONFIG;

    private ByteInterceptors() {}

    /** Throws the {@link #problem} of an owner without a consumer. */
    public static void require(Map<String, ?> producer) {
        require(producer, Map.of());
    }

    /** Throws the {@link #problem} as an {@link IllegalArgumentException}. */
    public static void require(Map<String, ?> producer, Map<String, ?> consumer) {
        problem(producer, consumer).ifPresent(message -> {
            throw new IllegalArgumentException(message);
        });
    }

    /** {@return why the clients must not start} The list of either client counts for both. */
    public static Optional<String> problem(Map<String, ?> producer, Map<String, ?> consumer) {
        Set<String> fit = new LinkedHashSet<>();
        Stream.concat(entries(producer, FIT), entries(consumer, FIT))
                .map(entry -> entry instanceof Class<?> type
                        ? type.getName()
                        : String.valueOf(entry).strip())
                .forEach(fit::add);
        List<String> refused = Stream.concat(
                        notForBytes(producer, ProducerInterceptor.class),
                        notForBytes(consumer, ConsumerInterceptor.class))
                .filter(name -> !fit.contains(name))
                .distinct()
                .toList();
        if (refused.isEmpty()) {
            return Optional.empty();
        }
        fit.addAll(refused);
        return Optional.of("The interceptors " + refused + " receive keys and values as byte[], but do not declare that"
                + " type. One that masks an object would mask nothing, so move such code into a serializer or a"
                + " deserializer; the guide serdes.md has an example. If they use only headers, or work with bytes, set"
                + " the client property `" + FIT + "=" + String.join(",", fit) + "` (Spring Boot: below"
                + " spring.kafka.properties)");
    }

    private static Stream<String> notForBytes(Map<String, ?> properties, Class<?> api) {
        return entries(properties, INTERCEPTORS)
                .flatMap(ByteInterceptors::load)
                .filter(type -> api.isAssignableFrom(type) && !type.isInterface() && !declaresBytes(type, api))
                .map(Class::getName);
    }

    private static Stream<?> entries(Map<String, ?> properties, String name) {
        Object value = properties.get(name);
        try {
            return value == null
                    ? Stream.empty()
                    : ((List<?>) ConfigDef.parseType(name, value, ConfigDef.Type.LIST)).stream();
        } catch (ConfigException _) {
            return Stream.empty(); // The client reports such interceptors, and such a list accepts none.
        }
    }

    /** Does not initialize the class. After a failed initialization here, the client's error would lack the cause. */
    private static Stream<Class<?>> load(Object entry) {
        ClassLoader loader = Objects.requireNonNullElse(
                Thread.currentThread().getContextClassLoader(), ProducerInterceptor.class.getClassLoader());
        try {
            return Stream.of(
                    entry instanceof Class<?> given ? given : Class.forName(String.valueOf(entry), false, loader));
        } catch (ClassNotFoundException | LinkageError _) {
            return Stream.empty(); // The client cannot start either, and reports the cause.
        }
    }

    private static boolean declaresBytes(Class<?> interceptor, Class<?> api) {
        Map<Type, Type> arguments = new HashMap<>();
        try {
            collect(interceptor, arguments);
        } catch (TypeNotPresentException | LinkageError _) {
            return false; // It declares a class that is missing, which does not keep the client from using it.
        }
        return Stream.of(api.getTypeParameters()).allMatch(each -> byte[].class.equals(arguments.get(each)));
    }

    /** Finds the argument of each type parameter of the supertypes. */
    private static void collect(Type type, Map<Type, Type> arguments) {
        if (type instanceof ParameterizedType generic) {
            Type[] parameters = ((Class<?>) generic.getRawType()).getTypeParameters();
            Type[] given = generic.getActualTypeArguments();
            for (int i = 0; i < given.length; i++) {
                arguments.put(parameters[i], arguments.getOrDefault(given[i], given[i]));
            }
            collect(generic.getRawType(), arguments);
        } else if (type instanceof Class<?> plain) {
            Stream.concat(Stream.ofNullable(plain.getGenericSuperclass()), Stream.of(plain.getGenericInterfaces()))
                    .forEach(parent -> collect(parent, arguments));
        }
    }
}
