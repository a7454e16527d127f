package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.platform.commons.support.ReflectionSupport;

/** Compiles and starts the service of the quickstart, which is no module of this build. */
final class Quickstart implements AutoCloseable {
    private static final Path SOURCES = Path.of("../../examples/quickstart/src/main/java/quickstart/service");

    private final URLClassLoader loader;

    Quickstart(Path classes) throws IOException {
        try (Stream<Path> sources = Files.list(SOURCES)) {
            var options =
                    Stream.of("-proc:none", "-d", classes.toString(), "-cp", System.getProperty("java.class.path"));
            String[] arguments =
                    Stream.concat(options, sources.map(Path::toString)).toArray(String[]::new);
            assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                    .isZero();
        }
        loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, Quickstart.class.getClassLoader());
    }

    ScrapedService startProcessor(String servers, Runnable otherSystem) throws Exception {
        Properties properties = properties(servers);
        properties.setProperty("monitoring.host", "127.0.0.1");
        properties.setProperty("monitoring.port", "0");
        Class<?> type = type("TransferService");
        var constructor = type.getDeclaredConstructor(Properties.class, String.class, RecordTransform.class);
        constructor.setAccessible(true);
        var service = (AutoCloseable) constructor.newInstance(properties, "0", transform(otherSystem));
        var processor = (Processor) field(type, "processor", service);
        Object port = ReflectionSupport.invokeMethod(
                type("Monitoring").getDeclaredMethod("port"), field(type, "monitoring", service));
        processor.start();
        return new ScrapedService(ScrapedService.at(port, "/metrics"), processor::pause, processor::resume, service);
    }

    /** Runs the transform of the service as the guide of the loop does. */
    ScrapedService startLoop(String servers, Runnable otherSystem) throws Exception {
        var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        var metrics = TransactionMetrics.create(registry);
        var settings = ProducerSettings.builder()
                .properties(properties(servers))
                .transactionalId("transfers-0")
                .listener(metrics)
                .build();
        @SuppressWarnings("unchecked")
        var orders = (Topic<String, Object>) field(type("Transfers"), "ORDERS", null);
        RecordLoop loop = RecordLoop.builder(settings)
                .consumerProperties(properties(servers))
                .on(orders, transform(otherSystem))
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("transfers");
        var running = new AtomicBoolean(true);
        var ended = CompletableFuture.runAsync(() -> run(loop, running), task -> new Thread(task, "loop").start());
        return new ScrapedService(registry::scrape, loop::pause, loop::resume, () -> {
            try (metrics) {
                running.set(false);
                loop.wakeup();
                ended.join();
            }
        });
    }

    private static void run(RecordLoop loop, AtomicBoolean running) {
        try (loop) {
            while (running.get()) {
                loop.transact(Duration.ofSeconds(1))
                        .action()
                        .filter(Action.STOP::equals)
                        .ifPresent(stop -> running.set(false));
            }
        }
    }

    private RecordTransform<String, Object> transform(Runnable otherSystem) throws Exception {
        var apply = type("Transfers").getDeclaredMethod("apply", ConsumerRecord.class, Outputs.class);
        return (order, outputs) -> {
            otherSystem.run();
            ReflectionSupport.invokeMethod(apply, null, order, outputs);
        };
    }

    private static Properties properties(String servers) {
        var properties = new Properties();
        properties.setProperty("bootstrap.servers", servers);
        return properties;
    }

    private Class<?> type(String name) throws ClassNotFoundException {
        return loader.loadClass("quickstart.service." + name);
    }

    private static Object field(Class<?> type, String name, Object instance) throws Exception {
        return ReflectionSupport.tryToReadFieldValue(type.getDeclaredField(name), instance)
                .get();
    }

    @Override
    public void close() throws IOException {
        loader.close();
    }
}
