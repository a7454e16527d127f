package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientReplacementTest {
    private final LoginMetrics logins = new LoginMetrics();
    private Duration now = Duration.ofDays(-1);
    private final ClientReplacement replacement = new ClientReplacement("the producer", () -> now.toNanos());

    @ParameterizedTest
    @ValueSource(strings = {"failed-authentication-total", "failed-reauthentication-total"})
    void onlyARefusedClientIsReplaced(String metric) {
        replacement.watch(logins.all());
        assertThat(replacement.beginIfDue()).isFalse();

        logins.refuse(metric);

        assertThat(replacement.beginIfDue()).isTrue();
        now = now.plusHours(1);
        assertThat(replacement.beginIfDue()).as("again for the same client").isFalse();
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
        replacement.watch(logins.all());
        now = now.plusHours(1);

        assertThat(replacement.beginIfDue()).isTrue();
        assertThat(millisOfRefusedClient()).isEqualTo(200);
    }

    /** {@return how long a client stays whose first login is refused} */
    private long millisOfRefusedClient() {
        Duration created = now;
        replacement.watch(logins.all());
        logins.refuse("failed-authentication-total");
        while (!replacement.beginIfDue()) {
            now = now.plusMillis(100);
        }
        return now.minus(created).toMillis();
    }
}
