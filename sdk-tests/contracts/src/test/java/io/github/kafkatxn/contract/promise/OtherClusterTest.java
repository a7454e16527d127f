package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.result.RecreatedTopicException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application needs a new producer while its bootstrap address leads to a cluster with the same topic names. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class OtherClusterTest extends PromiseFixture {
    private ReferenceCluster other;
    private ClusterProbe otherProbe;
    private MisroutingProxy proxy;
    private MisroutingProxy.Address bootstrap;
    private ProcessorEvents events;
    private Topics topics;

    @BeforeEach
    void startTheOtherCluster() throws IOException {
        other = ReferenceCluster.start();
        otherProbe = new ClusterProbe(new ReferenceClusterTarget(other, 2, false));
        proxy = new MisroutingProxy(cluster());
        bootstrap = proxy.addAddress(InetAddress.getLoopbackAddress(), 0);
        events = new ProcessorEvents();
        topics = topics(1);
        otherProbe.createTopic(topics.in(), 1);
        otherProbe.createTopic(topics.out(), 1);
    }

    @AfterEach
    void closeTheOtherCluster() {
        try {
            closeApplications();
        } finally {
            proxy.close();
            otherProbe.close();
            other.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void theApplicationReturnsFromAMirrorAndCommitsNothingThere(ApplicationKind kind) {
        Application application = startWorking(topics, setup(kind));
        // The new consumer of a loop reads the mirror.
        appendToOther("mirrored");

        leadTo(other);
        get(probe().admin().fenceProducers(events.transactionalIds()).all());
        feed(topics, 0, 1);
        awaitOtherTopicId(application);
        leadTo(cluster());

        assertContinues(application, topics);
        assertThat(otherProbe.committedValues(topics.out())).isEmpty();
    }

    @Test
    void aLoopFollowsAMigrationOnceTheOldClusterHasEnded() {
        appendToOther("old");
        leadTo(other);
        Application loop = start(setup(ApplicationKind.RECORD_LOOP));
        whileRunning(loop, () -> otherProbe.committedValues(topics.out()).contains("old"));
        feed(topics, 0, 1);

        leadTo(cluster());
        get(otherProbe.admin().fenceProducers(events.transactionalIds()).all());
        appendToOther("late");
        awaitOtherTopicId(loop);
        other.close();

        assertContinues(loop, topics);
    }

    private Setup setup(ApplicationKind kind) {
        return withLongTimeouts(new Setup(kind, Map.of("bootstrap.servers", bootstrap.toString()), topics.group()))
                .consumerProperty("fetch.max.wait.ms", 50)
                .listener(events)
                .on(topics.input(), topics.copy());
    }

    private void leadTo(ReferenceCluster target) {
        bootstrap.die();
        bootstrap.leadTo(target.bootstrapServers());
    }

    private void awaitOtherTopicId(Application application) {
        whileRunning(
                application,
                () -> events.repeats().stream().anyMatch(error -> error.cause() instanceof RecreatedTopicException));
    }

    private void appendToOther(String value) {
        Map<String, Object> config = Map.of("bootstrap.servers", other.bootstrapServers());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>(topics.in(), "key", value)))
                    .succeedsWithin(Duration.ofMinutes(1));
        }
    }
}
