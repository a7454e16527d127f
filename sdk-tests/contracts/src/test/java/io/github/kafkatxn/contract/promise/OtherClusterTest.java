package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.StopReason;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application needs a new client while its bootstrap address leads to a cluster with the same topic names. */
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
    @EnumSource(ApplicationKind.class)
    void aNewProducerInAnotherClusterStopsTheApplication(ApplicationKind kind) {
        Application application = startWorking(topics, setup(kind));
        appendToOther("mirrored");

        leadTo(other);
        fenceAndFeed();

        assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION))
                .contains("to the cluster", "instead of", "restart the application");
        assertThat(other.requests().on(ApiKey.END_TXN).count()).isZero();
    }

    @ParameterizedTest
    @EnumSource(ApplicationKind.class)
    void aNewProducerInTheSameClusterContinues(ApplicationKind kind) {
        Application application = startWorking(topics, setup(kind));

        leadTo(cluster());
        fenceAndFeed();

        assertContinues(application, topics);
    }

    /** The producer stays in the first cluster, whose coordinator would refuse the offsets of that member for ever. */
    @ParameterizedTest
    @ExceptPoll
    void aConsumerInAnotherClusterStopsTheApplication(ApplicationKind kind) throws IOException {
        MisroutingProxy.Address ofConsumers = proxy.addAddress(InetAddress.getLoopbackAddress(), 0);
        Application application = startWorking(
                topics,
                setup(kind)
                        .consumerProperty("bootstrap.servers", ofConsumers.toString())
                        .consumerProperty("group.protocol", "consumer"));
        appendToOther("mirrored");

        ofConsumers.die();
        ofConsumers.leadTo(other.bootstrapServers());
        cluster().faults().on(ApiKey.CONSUMER_GROUP_HEARTBEAT).answerWith(Errors.UNKNOWN_SERVER_ERROR);

        assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION)).contains("instead of");
        assertThat(probe().committedValues(topics.out())).doesNotContain("mirrored");
    }

    private void fenceAndFeed() {
        get(probe().admin().fenceProducers(events.transactionalIds()).all());
        feed(topics, 0, 1);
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

    private void appendToOther(String value) {
        Map<String, Object> config = Map.of("bootstrap.servers", other.bootstrapServers());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>(topics.in(), "key", value)))
                    .succeedsWithin(Duration.ofMinutes(1));
        }
    }
}
