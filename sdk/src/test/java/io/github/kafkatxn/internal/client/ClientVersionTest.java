package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.junit.jupiter.api.Test;

class ClientVersionTest {

    @Test
    void messagesAdviseTheClientOfTheBuild() {
        assertThat(ClientVersion.RECOMMENDED)
                .as("Set ClientVersion.RECOMMENDED to the kafka.version of the root pom.xml")
                .isEqualTo(AppInfoParser.getVersion());
    }
}
