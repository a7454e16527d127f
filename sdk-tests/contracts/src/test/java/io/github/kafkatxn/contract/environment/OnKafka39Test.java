package io.github.kafkatxn.contract.environment;

import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
class OnKafka39Test extends OlderKafkaContracts {
    OnKafka39Test() {
        super("3.9.2", 0, 4, OffsetsPath.TRANSACTION_VERSION_1);
    }
}
