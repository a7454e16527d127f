package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import tools.jackson.databind.json.JsonMapper;

/** A mistake in the beans or classes of an application fails every record, so it must cause no dead letter. */
@WithKafka
class ApplicationMistakesTest {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);

    record Mail(URI server) {}

    static final class Customer {
        public Object referredBy = this;
    }

    @SuppressWarnings("ClassCanBeStatic") // This is the mistake.
    final class Order {
        public String id = "";
    }

    private static DefaultListableBeanFactory beans() {
        var beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("mail", new RootBeanDefinition(Mail.class));
        return beans;
    }

    static Stream<Runnable> mistakes() {
        return Stream.of(
                () -> beans().getBean("mail"),
                () -> beans().getBean(URI.class),
                () -> BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans(), TransactionManager.class, "orders"),
                () -> new JsonMapper().readValue("{}", Runnable.class),
                () -> new JsonMapper().readValue("{}", Order.class),
                () -> new JsonMapper().writeValueAsString(new Customer()),
                ApplicationMistakesTest::readClosedFile,
                ApplicationMistakesTest::readFileAfterInterrupt,
                ApplicationMistakesTest::joinMissingTransaction);
    }

    private static void readClosedFile() {
        try {
            FileChannel file = FileChannel.open(Path.of("pom.xml"));
            file.close();
            file.size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A file store can repeat this exception for each later record. */
    private static void readFileAfterInterrupt() {
        try (FileChannel file = FileChannel.open(Path.of("pom.xml"))) {
            Thread.currentThread().interrupt();
            file.size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            Thread.interrupted();
        }
    }

    private static void joinMissingTransaction() {
        new JdbcTransactionManager(new DriverManagerDataSource())
                .getTransaction(new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void aMistakeStopsTheProcessor(Runnable mistake, ReferenceCluster kafka) throws InterruptedException {
        try (var processor = start(kafka, mistake)) {
            assertThat(processor.awaitStop(Duration.ofSeconds(60)))
                    .map(StopReason::kind)
                    .contains(StopReason.Kind.CONFIGURATION);
        }
        assertThat(kafka.records("dead")).isEmpty();
    }

    @Test
    void aBeanThatFailsOnceStopsNothing(ReferenceCluster kafka) {
        AtomicInteger calls = new AtomicInteger();
        try (var processor = start(kafka, () -> {
            if (calls.incrementAndGet() == 1) {
                beans().getBean("mail");
            }
        })) {
            kafka.awaitLagZero("shop");
            assertThat(processor.stopReason()).isEmpty();
        }
        assertThat(kafka.records("dead")).isEmpty();
    }

    /**
     * An unknown bean name, a closed channel that is not a file, and data that Jackson 2 reports as an invalid
     * definition.
     */
    static Stream<Runnable> invalidRecords() {
        return Stream.of(
                () -> beans().getBean("refund"),
                () -> {
                    throw new UncheckedIOException(new ClosedByInterruptException());
                },
                () -> new ObjectMapper().convertValue("a", String[].class));
    }

    @ParameterizedTest
    @MethodSource("invalidRecords")
    void anInvalidRecordWithTheSameExceptionBecomesADeadLetter(Runnable failure, ReferenceCluster kafka) {
        try (var processor = start(kafka, failure)) {
            kafka.awaitLagZero("shop");
            assertThat(processor.stopReason()).isEmpty();
        }
        assertThat(kafka.records("dead")).hasSize(1);
    }

    private static ExactlyOnceProcessor start(ReferenceCluster kafka, Runnable transform) {
        kafka.createTopics("orders", "dead");
        kafka.produce("orders", "a", "1");
        var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(ORDERS, (order, outputs) -> transform.run())
                .deadLetterTopic("dead")
                .build();
        processor.start();
        return processor;
    }
}
