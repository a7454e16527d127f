package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.security.jaas.KafkaJaasLoginModuleInitializer;
import org.springframework.util.unit.DataSize;

/** The sources of the settings, and the errors for wrong ones. */
class ConfigurationTest {
    private static final String PREFIX = "kafka-txn.processors.payments.";

    @Test
    @WithKafka
    void connectionDetailsApplyAndSettingsForListenersDoNot(ReferenceCluster kafka) {
        KafkaConnectionDetails details = () -> List.of(kafka.bootstrapServers().split(","));
        application(kafka, PAY)
                .withBean(KafkaConnectionDetails.class, () -> details)
                .withClassLoader(
                        new FilteredClassLoader("org.springframework.boot.health", "org.springframework.boot.actuate"))
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=wrong.invalid:9092",
                        "spring.kafka.consumer.group-id=listeners",
                        "spring.kafka.consumer.enable-auto-commit=true",
                        "spring.kafka.producer.acks=1",
                        "spring.kafka.producer.transaction-id-prefix=tx-",
                        PREFIX + "group-id=own")
                .run(context -> {
                    kafka.produce("orders", "a", "1");
                    kafka.awaitLagZero("own");
                    assertThat(context).doesNotHaveBean("kafkaTxnHealthContributor");
                    assertThat(context.getBeanFactory().containsSingleton("transactionPool"))
                            .isFalse();
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lanes=0                                  | kafka-txn.processors.payments: lanes=0 must be from 1 to 1000
            parallelism=0                            | parallelism=0
            order=none                               | needs the property parallelism
            outage-exceptions=java.lang.String       | must be an exception class
            outage-exceptions=java.io.IOException,   | outage-exceptions contains an empty entry
            max-attempts=0                           | maxAttempts=0
            max-deliveries=1                         | maxDeliveries=1
            commit-interval=1h                       | commitInterval=PT1H
            transform-timeout=0s                     | transformTimeout=PT0S
            give-up-after=0s                         | giveUpAfter=PT0S
            transform-timeout=-30                    | transformTimeout=PT-30S
            give-up-after=-30                        | giveUpAfter=PT-30S
            shutdown-timeout=31                      | shutdown-timeout=PT31S
            shutdown-timeout=31s                     | at most spring.lifecycle.timeout-per-shutdown-phase=PT30S
            preflight-timeout=-1                     | the preflight timeout PT-1S
            preflight-timeout=0s                     | payments.preflight-timeout: the preflight timeout PT0S
            consumer-properties.session.timeout.ms=9 | must be above heartbeat.interval.ms=3000
            at-least-once=true                       | share-group=true
            ledger-topic-prefix=ledger-              | ledger-topic-prefix) is for share groups
            instance=                                | instance must not be empty
            instance=${POD}                          | instance=${POD} contains a placeholder without a value
            group-id=${GROUP}                        | group-id=${GROUP} contains a placeholder without a value
            dead-letter-topic=orders                 | is also an input topic
            output-topics=payments receipts          | output-topics='payments receipts' must
            dead-leter-topic=orders-dead             | dead-leter-topic] were left unbound
            client-properties.request.timeout.ms=x   | request.timeout.ms
            consumer-properties.max.poll.records=x   | max.poll.records
            accept-group-defaults=true               | accept-group-defaults)
            configure-group=true                     | share-group=true
            producer-properties.acks=1               | acks=1
            """)
    void aWrongPropertyFailsTheStart(String property, String message) {
        assertFails(application(PAY).withPropertyValues(PREFIX + property), message);
    }

    @Test
    @WithKafka
    void aShutdownPhaseMayExceedTheLongestShutdownTimeout(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=999999d")
                .run(context -> assertThat(context).hasNotFailed());
    }

    /** With these values, each poll of a share consumer could wait half a second for one record. */
    @Test
    void theFetchSettingsOfListenersDoNotApplyToAShareGroup() {
        KafkaProperties kafka = new KafkaProperties();
        kafka.getConsumer().setFetchMaxWait(Duration.ofMillis(500));
        kafka.getConsumer().setFetchMinSize(DataSize.ofKilobytes(100));
        kafka.getConsumer().setMaxPollRecords(1);
        String[] names = {"fetch.max.wait.ms", "fetch.min.bytes", "max.poll.records"};
        ClientProperties clients = new ClientProperties(kafka, () -> List.of("localhost:9092"));

        assertThat(clients.consumer("payments", false)).containsKeys(names);
        assertThat(clients.consumer("payments", true)).doesNotContainKeys(names);
    }

    @Test
    void theModesOfShareListenersDoNotApplyToAShareGroup() {
        KafkaProperties kafka = new KafkaProperties();
        kafka.getConsumer().getProperties().put("share.acknowledgement.mode", "implicit");
        kafka.getConsumer().getProperties().put("share.acquire.mode", "batch_optimized");
        ClientProperties clients = new ClientProperties(kafka, () -> List.of("localhost:9092"));

        assertThat(clients.consumer("payments", true))
                .doesNotContainKeys("share.acknowledgement.mode", "share.acquire.mode");
    }

    @Test
    void twoProcessorsWithTheSameTransactionalIdsFailTheStart() {
        var application = application(PAY).withBean("refunds", ProcessorDefinition.class, () -> PAY);
        for (String bean : List.of("payments", "refunds")) {
            String prefix = "kafka-txn.processors." + bean;
            application = application.withPropertyValues(prefix + ".group-id=shop", prefix + ".instance=pod-0");
        }

        assertFails(application, "have group-id=shop and instance=pod-0");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            producers=0             | kafka-txn.pool: producers=0
            transactional-id=       | set kafka-txn.pool.transactional-id
            producer-properties.transactional.id=a | set kafka-txn.pool.transactional-id instead
            transactional-id=${POD} | kafka-txn.pool.transactional-id=${POD} contains a placeholder without a value
            """)
    void aWrongPropertyOfThePoolNamesThePool(String property, String message) {
        application(PAY)
                .withPropertyValues(PREFIX + "auto-startup=false", "kafka-txn.pool." + property)
                .run(context -> assertThatThrownBy(() -> context.getBean("transactionPool"))
                        .hasMessageContaining(message));
    }

    @Test
    void propertiesWithoutABeanFailTheStart() {
        assertFails(
                application(PAY).withPropertyValues("kafka-txn.processors.paymnets.lanes=2"),
                "paymnets does not match a ProcessorDefinition bean. The beans are [payments]");
    }

    @Test
    void propertiesOverrideTheDefinitionAndCustomizersOverrideBoth() {
        var application = application(processor -> PAY.define(processor.lanes(-1)));
        assertFails(application, "lanes=-1");
        application = application.withPropertyValues(PREFIX + "lanes=-2");
        assertFails(application, "lanes=-2");
        assertFails(
                application.withBean(ProcessorCustomizer.class, () -> (name, processor) -> processor.lanes(-3)),
                "lanes=-3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kafka-txn.processors.cardPayments.lanes",
                "kafka-txn.processors.card-payments.lanes",
                "KAFKATXN_PROCESSORS_CARDPAYMENTS_LANES",
                "KAFKA_TXN_PROCESSORS_CARD_PAYMENTS_LANES"
            })
    void allSpellingsOfABeanNameApply(String property) {
        Map<String, Object> values = Map.of(property, "0");
        var source = property.contains("_")
                ? new SystemEnvironmentPropertySource("test-systemEnvironment", values)
                : new MapPropertySource("file", values);
        assertFails(
                application(PAY)
                        .withBean("cardPayments", ProcessorDefinition.class, () -> PAY)
                        .withPropertyValues(
                                PREFIX + "auto-startup=false", "kafka-txn.processors.card-payments.group-id=cards")
                        .withInitializer(context ->
                                context.getEnvironment().getPropertySources().addFirst(source)),
                "cardPayments: lanes=0");
    }

    /** A setting whose value is code, such as a transform or a listener, has no property. */
    @Test
    void everySettingOfTheBuilderHasAPropertyWithMetadata() throws IOException {
        Map<String, String> nested = Map.of("retryTopic", "retryTopics", "deadLetterStateTopic", "deadLetters");
        List<String> settings = Stream.of(ProcessorBuilder.class.getMethods())
                .filter(method -> method.getReturnType() == ProcessorBuilder.class)
                .filter(method -> Stream.of(method.getParameterTypes()).allMatch(ConfigurationTest::isPlain))
                .flatMap(ConfigurationTest::settingsOf)
                .map(name -> nested.getOrDefault(name, name))
                .map(name -> '"' + name.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT) + '"')
                .toList();
        Path metadata = Path.of("target/classes/META-INF");

        assertThat(Files.readString(metadata.resolve("spring-configuration-metadata.json")))
                .contains("kafka-txn.processors", "kafka-txn.pool.producers");
        assertThat(Files.readString(metadata.resolve(
                        "spring/configuration-metadata/" + ProcessorProperties.class.getName() + ".json")))
                .contains(settings)
                .contains("Defaults to 10ms");
    }

    private static boolean isPlain(Class<?> type) {
        return type.isPrimitive() || type.isEnum() || type == String.class || type == Duration.class;
    }

    /** An enum after the first parameter is a setting of its own, as in {@code parallelism(transforms, order)}. */
    private static Stream<String> settingsOf(Method method) {
        Stream<String> further = Stream.of(method.getParameters())
                .skip(1)
                .filter(parameter -> parameter.getType().isEnum())
                .map(Parameter::getName);
        return Stream.concat(Stream.of(method.getName()), further);
    }

    @Test
    void theStartNamesAnExcludedKafkaAutoConfiguration() {
        assertFails(
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(KafkaTxnAutoConfiguration.class)),
                "needs Spring Boot's KafkaAutoConfiguration");
    }

    private static void assertFails(ApplicationContextRunner application, String message) {
        application.run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    @WithKafka
    void aChildContextDoesNotRunTheProcessorsOfItsParentAgain(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues(PREFIX + "lanes=1")
                .run(parent -> new ApplicationContextRunner()
                        .withConfiguration(
                                AutoConfigurations.of(KafkaAutoConfiguration.class, KafkaTxnAutoConfiguration.class))
                        .withParent(parent)
                        .run(child -> {
                            assertThat(parent.getBean(Processors.class).all()).containsOnlyKeys("payments");
                            assertThat(child.getBean(Processors.class).all()).isEmpty();
                        }));
    }

    @Test
    void aClosedContextRemovesItsGaugesFromARegistryThatLivesLonger() {
        MeterRegistry registry = new SimpleMeterRegistry();
        application(PAY)
                .withBean(MeterRegistry.class, () -> registry, bean -> bean.setDestroyMethodName(""))
                .withPropertyValues(PREFIX + "auto-startup=false")
                .run(context -> assertThat(
                                registry.find("kafka.txn.processor.state").gauges())
                        .isNotEmpty());
        assertThat(registry.find("kafka.txn.processor.state").gauges()).isEmpty();
    }

    @Test
    void aChildContextCannotRepeatTheNameOfAProcessor() {
        application(PAY)
                .withPropertyValues(PREFIX + "auto-startup=false")
                .run(parent -> application(PAY)
                        .withParent(parent)
                        .run(child -> assertThat(child).getFailure().hasMessageContaining("Rename one of the")));
    }

    @Test
    void theJaasLoginOfSpringKafkaExistsBeforeAClientCanStart() throws IOException {
        List<String> events = new ArrayList<>();
        KafkaJaasLoginModuleInitializer login = new KafkaJaasLoginModuleInitializer() {
            @Override
            public void afterSingletonsInstantiated() {
                // The real method would change the login of the whole JVM.
                events.add("login");
            }
        };
        BeanPostProcessor observer = new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof ClientProperties) {
                    events.add("clients");
                }
                return bean;
            }
        };
        application(PAY)
                .withBean(KafkaJaasLoginModuleInitializer.class, () -> login)
                .withBean(BeanPostProcessor.class, () -> observer)
                .withPropertyValues(PREFIX + "auto-startup=false")
                .run(context -> assertThat(events).startsWith("login", "clients"));
    }
}
