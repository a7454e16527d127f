package io.github.kafkatxn.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.Map;
import tools.jackson.jr.ob.JSON;

/** The result of one command. */
record Run(int code, String out, String err) {

    /** Runs the tool in this process. Blanks separate the arguments. */
    static Run of(String line) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        int code = KafkaTxnCommand.run(new Terminal(out, err, UTF_8, false), line.split(" +", -1));
        return new Run(code, out.toString(UTF_8), err.toString(UTF_8));
    }

    /** {@return the output of a command that has succeeded without a hint} */
    String ok() {
        assertThat(err).isEmpty();
        assertThat(code).isZero();
        return out;
    }

    Map<String, Object> json() {
        return JSON.std.mapFrom(out);
    }

    /** Asserts that the command has printed nothing but one line with the cause. */
    Run fails(int expected, String... cause) {
        assertThat(err).startsWith("error: ").contains(cause).hasLineCount(1).doesNotContain("\\tat ");
        assertThat(out).isEmpty();
        assertThat(code).as(err).isEqualTo(expected);
        return this;
    }
}
