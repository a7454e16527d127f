package io.github.kafkatxn.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * The bean that contains all processors that its application context runs. They start in the last phase of the
 * application context, and stop in its first phase (the stop begins at the {@code ContextClosedEvent}), while the beans
 * that their transforms use still work. Thread-safe.
 *
 * <p>Processors start after the web server, and stop before it. To start one after an {@code ApplicationRunner}, set
 * {@code auto-startup=false}, and call {@code get(name).restart()} at the end of the runner. A bean that a
 * {@code ProcessorDefinition} uses must inject {@code ObjectProvider<Processors>} instead, to avoid a cycle.
 *
 * <p>If you use a hierarchy of application contexts, declare all processors in the topmost context that has the
 * starter, and use the bean {@code Processors} of that context. A child context does not run or list the processors of
 * its parent. The health checks may not show the processors of a child context. If the parent's configuration has
 * {@code kafka-txn.processors.<bean>.*} for a bean of the child, the parent does not start.
 *
 * <p>An application without a web server ends when its last processor stops, unless another thread keeps the JVM alive.
 * A {@code @KafkaListener}, a {@code @Scheduled} method and {@code spring.main.keep-alive=true} do that. The exit code
 * is 0, even after a failure. The guide "Spring Boot" shows a {@link ProcessorCustomizer} that ends the application
 * with another code.
 */
public final class Processors implements SmartLifecycle {
    private final Map<String, ManagedProcessor> all = new TreeMap<>();
    private volatile boolean running;

    Processors(
            Map<String, ProcessorDefinition> definitions,
            Map<String, ProcessorProperties> properties,
            ProcessorFactory factory,
            ApplicationContext context) {
        for (String key : properties.keySet()) {
            if (definitions.keySet().stream().noneMatch(name -> prefix(name).equals(prefix(key)))) {
                throw new IllegalArgumentException(
                        "kafka-txn.processors." + key
                                + " does not match a ProcessorDefinition bean. The beans are " + definitions.keySet()
                                + ". Correct the name. If the bean exists only in a profile, move its properties to that profile. If it exists only in a child context, move the bean to the parent, or give its properties only to the child");
            }
        }
        // The map has a separate entry for each spelling of a name, so this binds the properties of each bean again.
        Map<List<String>, String> instances = new HashMap<>();
        definitions.forEach((name, definition) -> {
            ProcessorProperties own = binder(context.getEnvironment(), name)
                    .bindOrCreate(prefix(name), Bindable.of(ProcessorProperties.class), null);
            factory.groupIds().add(name, groupIdProperty(name), own.groupId());
            if (isRunBy(context.getParent(), name)) {
                if (context.containsLocalBean(name)) {
                    throw new IllegalArgumentException(
                            "a context and its parent both have the ProcessorDefinition bean " + name
                                    + ". Rename one of the beans, or remove it");
                }
                return;
            }
            String other = own.instance() == null ? null : instances.put(List.of(own.groupId(), own.instance()), name);
            if (other != null) {
                throw new IllegalArgumentException("the processors " + other + " and " + name + " have group-id="
                        + own.groupId() + " and instance=" + own.instance() + ", so they would fence each other."
                        + " Give each processor its own value of the property instance");
            }
            all.put(name, new ManagedProcessor(name, definition, own, factory));
        });
    }

    /** A name such as {@code shop.Payments}, which Spring gives a nested class, is no part of a property. */
    private static String groupIdProperty(String name) {
        return (name.matches("[\\w-]+") ? "kafka-txn.processors." + name : prefix(name)) + ".group-id";
    }

    /** A child context also sees the definitions of its ancestors, which may have the starter too. */
    private static boolean isRunBy(@Nullable ApplicationContext ancestor, String name) {
        return ancestor != null
                && (ancestor.getBeansOfType(Processors.class).values().stream()
                                .anyMatch(processors -> processors.all.containsKey(name))
                        || isRunBy(ancestor.getParent(), name));
    }

    private static Binder binder(Environment environment, String name) {
        return new Binder(
                withDashedName(ConfigurationPropertySources.get(environment), name),
                new PropertySourcesPlaceholdersResolver(environment));
    }

    /** Spring Boot finds a variable with {@code CARD_PAYMENTS} only under a name with {@code card-payments}. */
    static List<ConfigurationPropertySource> withDashedName(Iterable<ConfigurationPropertySource> given, String name) {
        ConfigurationPropertyName prefix = prefix(name);
        ConfigurationPropertyName dashed = prefix.getParent()
                .append(DataObjectPropertyName.toDashedForm(name).replaceAll("^[^a-z0-9]+|[^a-z0-9-]", ""));
        List<ConfigurationPropertySource> sources = new ArrayList<>();
        for (ConfigurationPropertySource source : given) {
            sources.add(source);
            sources.add(key -> prefix.isAncestorOf(key)
                    ? source.getConfigurationProperty(dashed.append(key.subName(prefix.getNumberOfElements())))
                    : null);
        }
        return sources;
    }

    /** {@return a name that is equal for {@code cardPayments}, {@code card-payments} and {@code CARDPAYMENTS}} */
    private static ConfigurationPropertyName prefix(String name) {
        return ConfigurationPropertyName.of(
                "kafka-txn.processors." + name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", ""));
    }

    /** {@return the processors, by the names of their {@link ProcessorDefinition} beans} */
    public Map<String, ManagedProcessor> all() {
        return Collections.unmodifiableMap(all);
    }

    /**
     * Finds a processor.
     *
     * @param name the name of its {@link ProcessorDefinition} bean
     * @return the processor
     * @throws IllegalArgumentException if there is no such bean
     */
    public ManagedProcessor get(String name) {
        ManagedProcessor processor = all.get(name);
        if (processor == null) {
            throw new IllegalArgumentException(
                    "there is no processor " + name + ". The processors are " + all.keySet());
        }
        return processor;
    }

    /**
     * Spring calls this method when the application context starts. It starts the processors at the same time, and
     * waits for their preflight checks. If one cannot be built, it stops the others. With {@code auto-startup=false},
     * it skips a processor that has never run, or that was paused when the context stopped; to start that one, call
     * {@link ManagedProcessor#restart()}.
     */
    @Override
    public void start() {
        SharedInputs.refuse(all);
        try {
            forAll(ManagedProcessor::contextStarted).join();
            running = true;
        } catch (CompletionException e) {
            stop();
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /**
     * Stops all processors at the same time, and waits at most for the longest {@code shutdown-timeout}. If a processor
     * is restarting, its stop begins after the restart, so this call can take longer.
     */
    @Override
    public void stop() {
        stopAll().join();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // Spring waits for the callback.
    public void stop(Runnable callback) {
        stopAll().whenComplete((_, _) -> callback.run());
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    private CompletableFuture<Void> stopAll() {
        running = false;
        return forAll(ManagedProcessor::contextStopped);
    }

    private CompletableFuture<Void> forAll(Consumer<ManagedProcessor> action) {
        return CompletableFuture.allOf(all.values().stream()
                .map(processor -> CompletableFuture.runAsync(
                        () -> action.accept(processor), task -> new Thread(task, "kafka-txn-lifecycle").start()))
                .toArray(CompletableFuture<?>[]::new));
    }
}
