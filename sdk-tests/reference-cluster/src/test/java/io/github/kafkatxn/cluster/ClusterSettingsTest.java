package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterSettingsTest {
    @ParameterizedTest
    @CsvSource({
        "log.message.timestamp.type, logappendtime, LogAppendTime",
        "authorizer.class.name, com.example.Custom, StandardAuthorizer",
        "log.cleanup.policy, compacted, compact or delete",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms, 0, 1 to 2147483647",
        "message.max.bytes, 2147483648, 0 to 2147483647"
    })
    void anInvalidNodePropertyNamesTheValidValues(String name, String value, String valid) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterSettings.builder().nodeProperty(name, value))
                .withMessageContainingAll(name, valid);
    }

    @Test
    void thePropertySuperUsersAddsToTheSuperUsers() {
        ClusterSettings settings = ClusterSettings.builder()
                .superUser("root", "secret")
                .user("admin", "secret")
                .nodeProperty("super.users", "User:admin")
                .build();

        assertThat(settings.nodeProperties().get("super.users")).contains("User:admin;", "User:root");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "localhost:9092", "PLAINTEXT://localhost:9092", "local host", "[::1]:9092", "a,b"})
    void theAdvertisedHostMustBeAHostWithoutAPort(String host) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterSettings.builder().advertisedHost(host))
                .withMessageContaining("without a port");
    }
}
