package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientRenewalTest {
    private final LoginMetrics logins = new LoginMetrics();
    private Duration now = Duration.ofDays(-1);
    private final ClientRenewal renewal = new ClientRenewal("the producer", () -> now.toNanos());

    @ParameterizedTest
    @ValueSource(strings = {"failed-authentication-total", "failed-reauthentication-total"})
    void onlyARefusedClientIsReplaced(String metric) {
        renewal.watch(logins.all());
        assertThat(renewal.beginIfDue()).isFalse();

        logins.refuse(metric);

        assertThat(renewal.beginIfDue()).isTrue();
        now = now.plusHours(1);
        assertThat(renewal.beginIfDue()).as("again for the same client").isFalse();
    }

    @Test
    void theDelayGrowsWhileNewClientsAreRefusedToo() {
        assertThat(LongStream.range(0, 9).map(client -> millisOfRefusedClient()).toArray())
                .containsExactly(0, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000);
    }

    @Test
    void theDelayBeginsAgainAfterAClientThatHasWorked() {
        for (int client = 0; client < 9; client++) {
            millisOfRefusedClient();
        }
        renewal.watch(logins.all());
        now = now.plusHours(1);

        assertThat(renewal.beginIfDue()).isTrue();
        assertThat(millisOfRefusedClient()).isEqualTo(200);
    }

    /** {@return how long a client stays whose first login is refused} */
    private long millisOfRefusedClient() {
        Duration created = now;
        renewal.watch(logins.all());
        logins.refuse("failed-authentication-total");
        while (!renewal.beginIfDue()) {
            now = now.plusMillis(100);
        }
        return now.minus(created).toMillis();
    }
}
