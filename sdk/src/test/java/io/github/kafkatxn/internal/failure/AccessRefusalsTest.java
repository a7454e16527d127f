package io.github.kafkatxn.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

class AccessRefusalsTest {
    private final Exception login = new SaslAuthenticationException("expired");
    private final Exception acl = new TopicAuthorizationException("denied");

    private final AccessRefusals refusals = new AccessRefusals(Duration.ofDays(1));

    @Test
    void theStartProvesTheCredentialsAndACommitProvesThePermissions() {
        assertThat(refusals.tolerate(login, at(0))).isFalse();
        refusals.started(at(1));
        assertThat(refusals.tolerate(login, at(2))).isTrue();
        assertThat(refusals.tolerate(acl, at(2))).isFalse();
        refusals.committedRecords();
        assertThat(refusals.tolerate(acl, at(3))).isTrue();
        assertThat(refusals.tolerate(new ConfigException("wrong"), at(3))).isFalse();
    }

    @Test
    void aProcessorWithoutInputHasWorkedAfterSomeTime() {
        refusals.started(at(0));
        assertThat(refusals.tolerate(acl, at(31))).isTrue();
    }

    @Test
    void aPermissionThatIsMissingRightAfterTheStartIsNoOutage() {
        refusals.started(at(100));
        assertThat(refusals.tolerate(acl, at(130))).isFalse();
        assertThat(refusals.tolerate(acl, at(160))).isFalse();
    }

    @Test
    void eachOutageMayLastFiveMinutes() {
        refusals.started(at(0));
        for (int begin : new int[] {0, 400}) {
            for (int second = 0; second <= 300; second += 2) {
                assertThat(refusals.tolerate(login, at(begin + second))).isTrue();
            }
        }
        assertThat(refusals.tolerate(login, at(701))).isFalse();
    }

    /** The values overflow, as those of {@code System.nanoTime()} may. */
    private static long at(int second) {
        return Long.MAX_VALUE + TimeUnit.SECONDS.toNanos(second);
    }
}
