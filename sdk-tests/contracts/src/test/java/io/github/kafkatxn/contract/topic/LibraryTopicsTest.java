package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LibraryTopicsTest {

    @Test
    @WithKafka(nodes = 3)
    void createdTopicsSurviveTheFailureOfABrokerAlthoughTheInputDoesNot(ReferenceCluster kafka) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get();
        }
        var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "payments")
                .on(TopicsFixture.strings("orders"), (order, outputs) -> {})
                .retryTopic("retry", Duration.ofDays(30))
                .deadLetterTopic("dead")
                .build();

        processor.createTopics();

        ClusterProbe.eventually("that all brokers know the topics")
                .untilAsserted(
                        () -> assertThat(processor.preflight(LibraryTopicsContract.TIMEOUT, List.of("dead-state")))
                                .isEmpty());
    }

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceCluster extends LibraryTopicsContract {
        @AfterEach
        void removeFaults() {
            cluster().faults().clear();
        }

        @ParameterizedTest
        @EnumSource(names = {"POLICY_VIOLATION", "INVALID_CONFIG"})
        void theFirstDiscardWorksOnBrokersThatRefuseTheSegmentSize(Errors error) {
            Topics topics = topics(1);
            FaultRule refused = refuse("segment.bytes", error);

            create(copying(topics)).deadLetters().build().discard(LetterFilter.all());

            assertThat(refused.hits()).isOne();
            assertThat(settingsOf(topics.deadLetters() + "-state"))
                    .containsEntry("cleanup.policy", "compact")
                    .containsEntry("min.insync.replicas", "2");
        }

        @Test
        void refusedTuningLeavesTheNeededSettings() {
            Topics topics = withoutDeadLetterTopic(1);
            String retry = unique("retry");
            FaultRule refused = refuse("retention.bytes", Errors.POLICY_VIOLATION);
            Processor processor = create(copying(topics).retryTopic(retry, Duration.ofDays(30)));

            processor.createTopics();

            assertThat(refused.hits()).isEqualTo(2);
            ClusterProbe.eventually("that all brokers know the topics")
                    .untilAsserted(() -> assertThat(problems(processor)).isEmpty());
        }

        @Test
        void aRefusedNeedFailsTheCreation() {
            Topics topics = topics(1);
            refuse("cleanup.policy", Errors.POLICY_VIOLATION);

            assertThatThrownBy(create(copying(topics))::createTopics)
                    .isInstanceOf(KafkaException.class)
                    .hasMessageContainingAll("state topic " + topics.deadLetters() + "-state", "PolicyViolation");
        }

        @Test
        void aCheckForWarningsWithoutAResponseDoesNotPreventTheStart() {
            Topics topics = topics(1);
            feed(topics, 0, 3);
            FaultRule held = cluster()
                    .faults()
                    .on(ApiKey.DESCRIBE_CONFIGS)
                    .where(
                            DescribeConfigsRequestData.class,
                            request -> request.resources().stream()
                                    .anyMatch(
                                            resource -> resource.resourceName().equals(topics.in())))
                    .everyTime()
                    .hold();

            start(copying(topics));

            assertCopied(topics);
            assertThat(held.hits()).isPositive();
        }

        private FaultRule refuse(String setting, Errors error) {
            return cluster()
                    .faults()
                    .on(ApiKey.CREATE_TOPICS)
                    .where(
                            CreateTopicsRequestData.class,
                            request -> request.topics().stream()
                                    .anyMatch(topic -> topic.configs().find(setting) != null))
                    .everyTime()
                    .answerWith(error);
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends LibraryTopicsContract {}
}
