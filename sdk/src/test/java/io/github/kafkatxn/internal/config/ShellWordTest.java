package io.github.kafkatxn.internal.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShellWordTest {
    @ParameterizedTest
    @ValueSource(strings = {"bank v2", "$Default", "bank's", "a\"b\\", "*", "~", "a;b", "", "a\nb"})
    void aShellPassesTheNameOnUnchanged(String name) throws Exception {
        Process shell = new ProcessBuilder("sh", "-c", "printf '[%s]' " + ShellWord.of(name)).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8)).isEqualTo("[" + name + "]");
    }

    @Test
    void anOrdinaryNameNeedsNoQuotes() {
        assertThat(ShellWord.of("bank.eu_1-orders:3")).isEqualTo("bank.eu_1-orders:3");
    }
}
