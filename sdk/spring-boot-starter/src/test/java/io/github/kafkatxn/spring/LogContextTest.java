package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** The MDC of a processor. The test is in this module, because it needs a logging backend with an MDC. */
@WithKafka
@Isolated
class LogContextTest {
    private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

    private record Line(String message, Map<String, String> context) {}

    private final List<Line> lines = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            lines.add(new Line(event.getFormattedMessage(), event.getMDCPropertyMap()));
        }
    };

    private ReferenceCluster kafka;

    @BeforeEach
    void captureLog(ReferenceCluster kafka) {
        this.kafka = kafka;
        kafka.createTopics("orders", "dead");
        List.of("first", "bad", "last").forEach(value -> kafka.produce("orders", "key", value));
        appender.start();
        ROOT.addAppender(appender);
    }

    @AfterEach
    void releaseLog() {
        ROOT.detachAppender(appender);
    }

    @Test
    void linesOfTheTransformAndOfTheLibraryNameTheRecordEvenIfTheTransformClearsTheMdc() {
        AtomicBoolean outage = new AtomicBoolean(true);

        process(builder -> builder.on(ORDERS, (order, outputs) -> {
            ROOT.warn("paying {}", order.value());
            MDC.clear();
            if (outage.getAndSet(false)) {
                throw new OutageException("the bank is closed");
            }
            rejectIfBad(order.value());
        }));

        assertThat(contexts("paying")).containsExactly(at(0), at(0), at(1), at(2));
        assertThat(contexts("cannot be processed now")).containsExactly(at(0));
        assertThat(contexts("it becomes a dead letter in")).containsExactly(at(1));
    }

    @Test
    void aBatchNamesItsFirstRecord() {
        process(builder -> builder.onBatch(ORDERS, (orders, outputs) -> {
            ROOT.warn("paying {} orders", orders.size());
            orders.forEach(order -> rejectIfBad(order.value()));
        }));

        assertThat(contexts("paying 3")).containsExactly(at(0));
        assertThat(contexts("could not process a batch")).containsExactly(at(0));
        assertThat(contexts("it becomes a dead letter in")).containsExactly(at(1));
    }

    @Test
    void eachRecordOfADatabaseTransactionHasItsOwnOffset() throws Exception {
        Database database = Database.of(DataSourcesTest.newDatabase());
        database.createTables();

        process(builder -> builder.on(ORDERS, JdbcTransform.of(database, (connection, order, outputs) -> {
            ROOT.warn("paying {}", order.value());
            rejectIfBad(order.value());
        })));

        assertThat(contexts("paying bad")).containsOnly(at(1));
        assertThat(contexts("paying last")).containsOnly(at(2));
        assertThat(contexts("it becomes a dead letter in")).containsExactly(at(1));
    }

    @Test
    void aLineOfAnotherThreadNamesTheRecord() {
        try (Processor processor = builder()
                .shutdownTimeout(Duration.ofSeconds(2))
                .on(ORDERS, (order, outputs) -> {
                    ROOT.warn("waiting");
                    new CountDownLatch(1).await();
                })
                .build()) {
            processor.start();
            eventually().until(() -> !contexts("waiting").isEmpty());
        }

        eventually()
                .untilAsserted(
                        () -> assertThat(contexts("interrupting the transform")).containsExactly(at(0)));
    }

    private ProcessorBuilder<?> builder() {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "group")
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("dead");
    }

    private void process(UnaryOperator<ProcessorBuilder<?>> transform) {
        try (Processor processor = transform.apply(builder()).build()) {
            processor.start();
            kafka.awaitLagZero("group", "orders");
        }
    }

    private static void rejectIfBad(String order) {
        if (order.equals("bad")) {
            throw new RejectedRecordException("a bad order");
        }
    }

    private List<Map<String, String>> contexts(String text) {
        return lines.stream()
                .filter(line -> line.message().contains(text))
                .map(Line::context)
                .toList();
    }

    private static Map<String, String> at(int offset) {
        return Map.of("kafka.topic", "orders", "kafka.partition", "0", "kafka.offset", Integer.toString(offset));
    }
}
