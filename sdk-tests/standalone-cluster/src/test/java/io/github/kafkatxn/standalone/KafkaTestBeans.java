package io.github.kafkatxn.standalone;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.util.List;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.context.annotation.Bean;

/** The Spring beans of the guide "From EmbeddedKafka". */
class KafkaTestBeans {
    @Bean
    ReferenceCluster kafka() {
        ReferenceCluster kafka = ReferenceCluster.start();
        kafka.createTopics("orders:4", "payments", "orders-dead");
        return kafka;
    }

    @Bean
    KafkaConnectionDetails connectionDetails(ReferenceCluster kafka) {
        return () -> List.of(kafka.bootstrapServers().split(","));
    }
}
