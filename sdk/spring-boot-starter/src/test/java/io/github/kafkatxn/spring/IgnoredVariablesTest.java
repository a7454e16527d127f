package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.support.SystemEnvironmentPropertySourceEnvironmentPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** A variable for a Kafka property that Spring would ignore fails the start. No client starts in these tests. */
class IgnoredVariablesTest {
    private static final String VALUE = "secret";

    private final ApplicationContextRunner application = application(PAY)
            .withBean("cardPayments", ProcessorDefinition.class, () -> PAY)
            .withPropertyValues(
                    "kafka-txn.processors.payments.auto-startup=false",
                    "kafka-txn.processors.card-payments.auto-startup=false",
                    "kafka-txn.processors.card-payments.group-id=cards",
                    "management.health.kafkatxnbrokers.enabled=false");

    /** In the last row, the file has the key, but Spring does not find the mixed spelling of the variable. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KAFKA_TXN_OUTBOX_PRODUCER_PROPERTIES_BOOTSTRAP_SERVERS         | KAFKATXN_OUTBOX_PRODUCERPROPERTIES_BOOTSTRAP_SERVERS          | kafka-txn.outbox.name=shop
            KAFKA_TXN_POOL_PRODUCERPROPERTIES_CLIENT_ID                    | KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID                    | other=${KAFKA_TXN_POOL_PRODUCERPROPERTIES_CLIENT_ID_2:}
            KAFKATXN_POOL_CLIENTPROPERTIES_CLIENT_ID                       | KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID                    | other=1
            KAFKA_TXN_PROCESSORS_CARD_PAYMENTS_CLIENT_PROPERTIES_CLIENT_ID | KAFKATXN_PROCESSORS_CARDPAYMENTS_CLIENTPROPERTIES_CLIENT_ID   | other=1
            KAFKATXN_PROCESSORS_PAYMENTS_CONSUMER_PROPERTIES_CLIENT_RACK   | KAFKATXN_PROCESSORS_PAYMENTS_CONSUMERPROPERTIES_CLIENT_RACK   | other=1
            KAFKATXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID                    | KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID                    | kafka-txn.pool.producer-properties.client.id=file
            """)
    void theRefusalNamesASpellingThatWorksAndNoValue(String variable, String working, String property) {
        with(variable, property)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(variable + " has no effect", "name it " + working + ".")
                        .hasMessageNotContaining(VALUE));

        with(working, property).run(context -> {
            KafkaTxnProperties bound = context.getBean(KafkaTxnProperties.class);
            var values = new StringBuilder()
                    .append(bound.pool().producerProperties())
                    .append(bound.outbox().producerProperties());
            bound.processors()
                    .values()
                    .forEach(own -> values.append(own.clientProperties()).append(own.consumerProperties()));
            assertThat(values).contains(VALUE);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID                   | kafka-txn.pool.producer-properties.client.id=file
            KAFKA_TXN_PROCESSORS_CARD_PAYMENTS_CLIENT_PROPERTIES_CLIENT_ID | kafka-txn.processors.card-payments.client-properties.client.id=file
            KAFKA_TXN_PROCESSORS_CARD_PAYMENTS_CLIENT_PROPERTIES_CLIENT_ID | kafka-txn.processors.cardPayments.client-properties.client.id=file
            KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID                          | kafka-txn.pool.producer-properties.client.id=${KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID}
            KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID                          | spring.kafka.client-id=${KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID:shop}
            KAFKA_TXN_OUTBOX_PRODUCER_PROPERTIES_CLIENT_ID                 | other=1
            KAFKA_TXN_PROCESSORS_REFUNDS_CLIENT_PROPERTIES_CLIENT_ID       | other=1
            KAFKA_TXN_POOL_PORT_8080_TCP_ADDR                              | other=1
            """)
    void aVariablePassesIfItOverridesAFileFillsAPlaceholderOrIsForAnotherApplication(String variable, String property) {
        with(variable, property).run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            shop    | SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID    | SHOP_KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID
            my-shop | MY_SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID | MYSHOP_KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID
            my.shop | MY_SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID | MY_SHOP_KAFKATXN_POOL_PRODUCERPROPERTIES_CLIENT_ID
            """)
    void behindAnEnvironmentPrefixTheRefusalNamesASpellingThatWorks(String prefix, String variable, String working) {
        behind(prefix, variable, "other=1")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(variable + " has no effect", "name it " + working + "."));

        behind(prefix, working, "other=1")
                .run(context -> assertThat(
                                context.getBean(KafkaTxnProperties.class).pool().producerProperties())
                        .containsEntry("client.id", VALUE));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            shop | SHOP_KAFKA_TXN_PROCESSORS_CARD_PAYMENTS_CLIENT_PROPERTIES_CLIENT_ID | kafka-txn.processors.cardPayments.client-properties.client.id=file
            shop | SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID                          | spring.kafka.client-id=${SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_ID}
            shop | BANK_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID                   | other=1
            shop | KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID                        | other=1
            ''   | SHOP_KAFKA_TXN_POOL_PRODUCER_PROPERTIES_CLIENT_ID                   | other=1
            """)
    void aVariablePassesIfItWorksBehindThePrefixOrHasAnotherOne(String prefix, String variable, String property) {
        behind(prefix, variable, property).run(context -> assertThat(context).hasNotFailed());
    }

    /** Applies the prefix as {@code SpringApplication.run} does. */
    private ApplicationContextRunner behind(String prefix, String variable, String property) {
        var spring = new SpringApplication();
        spring.setEnvironmentPrefix(prefix);
        return with(variable, property)
                .withInitializer(context -> new SystemEnvironmentPropertySourceEnvironmentPostProcessor()
                        .postProcessEnvironment(context.getEnvironment(), spring));
    }

    private ApplicationContextRunner with(String variable, String property) {
        var variables = new SystemEnvironmentPropertySource("systemEnvironment", Map.of(variable, VALUE));
        return application
                .withPropertyValues(property)
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(variables));
    }
}
