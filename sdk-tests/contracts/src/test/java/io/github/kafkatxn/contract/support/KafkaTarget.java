package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.cluster.fault.ApiKey;
import java.util.Map;
import java.util.Optional;

/**
 * A running Kafka cluster for the contract tests. The tests create their own topics, groups and transactional ids, and
 * do not change anything else.
 *
 * <p>Abilities that a target does not have are empty. The tests that need them are skipped and say why.
 */
public interface KafkaTarget {

    interface BrokerControl {

        /** Pauses all brokers; their connections stay open. Returns when no broker responds any more. */
        void pause();

        void resume();
    }

    /** Connections to the brokers on which a test can hold back responses. */
    interface ResponseControl {

        /** {@return the configuration of a client that uses these connections} */
        Map<String, Object> clientConfig();

        /**
         * Holds back the responses to one kind of request of a client from now on. The brokers still handle the
         * requests.
         *
         * @param api the kind of request
         * @param clientId the {@code client.id} of the client
         * @return the responses
         */
        PendingResponses hold(ApiKey api, String clientId);
    }

    /** Responses that the client has not received yet. */
    interface PendingResponses extends AutoCloseable {

        /**
         * Waits some seconds for the first response.
         *
         * @throws AssertionError if there is none
         */
        void await();

        /** Sends the responses to the client and stops holding responses. */
        @Override
        void close();
    }

    /** {@return the configuration of an ordinary client: bootstrap servers and, if necessary, a login} */
    Map<String, Object> clientConfig();

    /** {@return the configuration of a client that has all permissions} */
    default Map<String, Object> adminConfig() {
        return clientConfig();
    }

    /** {@return the finalized level of the feature {@code transaction.version}} */
    int transactionVersion();

    /** {@return the replicas of the tests' topics: one for each node, up to three} */
    default short replicas() {
        return 1;
    }

    /** {@return control over all brokers; no other test may use the brokers during a pause} */
    default Optional<BrokerControl> brokers() {
        return Optional.empty();
    }

    /** {@return control over the responses of the brokers} */
    default Optional<ResponseControl> responses() {
        return Optional.empty();
    }

    /** {@return the principal of {@link #clientConfig()}, if the target has ACLs; it has no permissions at first} */
    default Optional<String> principal() {
        return Optional.empty();
    }

    /** {@return whether the brokers accept {@code group.protocol=consumer}} */
    default boolean hasConsumerProtocol() {
        return true;
    }
}
