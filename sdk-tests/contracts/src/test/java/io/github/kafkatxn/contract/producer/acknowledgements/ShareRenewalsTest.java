package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.GROUP;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.kafkatxn.share.ShareAcknowledgements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A transaction never contains acknowledgements of the type {@code RENEW}. */
@Timeout(180)
class ShareRenewalsTest {

    /** The poll sends nothing, because one record is not acknowledged yet. */
    @Test
    void renewalsStayInTheConsumerAfterAFailedPoll() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            while (records.size() < 2) {
                assertThat(records).isEmpty();
                records.addAll(member.poll(Duration.ofMillis(100)));
            }
            member.consumer().acknowledge(records.get(0), AcknowledgeType.RENEW);
            assertThatIllegalStateException().isThrownBy(() -> member.poll(Duration.ofMillis(100)));
            member.consumer().acknowledge(records.get(1), AcknowledgeType.ACCEPT);

            ShareAcknowledgements taken =
                    member.consumer().acknowledgementsForTransaction().orElseThrow();

            assertThat(taken.records()).isEqualTo(1);
            assertThat(member.consumer().commitSync(Duration.ofSeconds(60)).values())
                    .containsExactly(Optional.empty());
            assertThat(member.pollRecords(1).records()).containsExactly(records.get(0));
        }
    }
}
