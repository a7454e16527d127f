package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A broker answers one request of a working application with an error. The application continues. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class PassingErrorsTest extends PromiseFixture {

    static Stream<Arguments> errors() {
        return withEachKindExceptPoll(
                Arguments.of(ApiKey.PRODUCE, Errors.TOPIC_AUTHORIZATION_FAILED),
                Arguments.of(ApiKey.FETCH, Errors.TOPIC_AUTHORIZATION_FAILED),
                Arguments.of(ApiKey.TXN_OFFSET_COMMIT, Errors.GROUP_AUTHORIZATION_FAILED),
                Arguments.of(ApiKey.HEARTBEAT, Errors.GROUP_AUTHORIZATION_FAILED),
                Arguments.of(ApiKey.CONSUMER_GROUP_HEARTBEAT, Errors.GROUP_AUTHORIZATION_FAILED),
                Arguments.of(ApiKey.FETCH, Errors.CORRUPT_MESSAGE),
                Arguments.of(ApiKey.PRODUCE, Errors.UNKNOWN_SERVER_ERROR),
                Arguments.of(ApiKey.TXN_OFFSET_COMMIT, Errors.UNKNOWN_SERVER_ERROR),
                Arguments.of(ApiKey.END_TXN, Errors.UNKNOWN_SERVER_ERROR),
                Arguments.of(ApiKey.HEARTBEAT, Errors.UNKNOWN_SERVER_ERROR),
                Arguments.of(ApiKey.CONSUMER_GROUP_HEARTBEAT, Errors.UNKNOWN_SERVER_ERROR),
                Arguments.of(ApiKey.DESCRIBE_TOPIC_PARTITIONS, Errors.UNKNOWN_SERVER_ERROR));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void oneErrorDoesNotStopTheApplication(ApplicationKind kind, ApiKey api, Errors error) {
        Topics topics = topics(2);
        Protocol protocol = api == ApiKey.CONSUMER_GROUP_HEARTBEAT ? Protocol.CONSUMER : Protocol.CLASSIC;
        Application application =
                startWorking(topics, settings(kind, topics, protocol).on(topics.input(), topics.copy()));
        Fault request = cluster().faults().on(api).fromClients();
        Fault selected = switch (api) {
            // The test itself writes to the input.
            case PRODUCE -> request.topic(topics.out());
            // The consumer hides an error of the whole fetch.
            case FETCH -> request.topic(topics.in()).partition(0);
            default -> request;
        };
        FaultRule fault = selected.once().answerWith(error);

        feedAll(topics, 5);
        whileRunning(application, () -> fault.hits() > 0);

        assertContinues(application, topics);
        // The first records can be committed before the consumer reports its error.
        assertContinues(application, topics);
    }
}
