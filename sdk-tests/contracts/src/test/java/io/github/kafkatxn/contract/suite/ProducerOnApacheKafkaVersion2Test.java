package io.github.kafkatxn.contract.suite;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;

import io.github.kafkatxn.contract.producer.ProducerContracts;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Tag;

/** The producer's contracts on Apache Kafka with {@code transaction.version} 2. */
@Tag("exhaustive")
@Tag("apache")
@OnCluster(APACHE_KAFKA)
class ProducerOnApacheKafkaVersion2Test extends ProducerContracts {}
