package io.github.kafkatxn.examples.job;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The job on brokers of Apache Kafka that it starts. */
@Tag("exhaustive")
class JobOnStartedKafkaTest extends JobFixture {

    @Test
    void everyRowComesOutExactlyOnce() {
        assertExactlyOnceOn("apache");
    }
}
