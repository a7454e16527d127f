package io.github.kafkatxn.contract.environment;

import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
class OnKafka41Test extends OlderKafkaContracts {
    OnKafka41Test() {
        super("4.1.2", 2, 5, OffsetsPath.OLD_COORDINATOR);
    }
}
