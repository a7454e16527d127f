package io.github.kafkatxn.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class TableTest {
    @Test
    void aColumnThatDoesNotFitMovesBelowItsRow() {
        assertThat(print(33, 0))
                .containsExactly("ID  KEY    MESSAGE", "1   alice  no rate for EUR at all", "2   bob    -");
        assertThat(print(32, 0))
                .containsExactly("ID  KEY", "1   alice", "  MESSAGE: no rate for EUR at all", "2   bob");
    }

    @Test
    void aWideRowFitsAlsoAfterTheWidthsAreFixed() {
        assertThat(print(32, 300))
                .startsWith("ID  KEY  MESSAGE")
                .endsWith("1   alice", "  MESSAGE: no rate for EUR at all", "2   bob  -");
    }

    private static List<String> print(int width, int narrowRows) {
        var out = new ByteArrayOutputStream();
        Table table = new Table(new Terminal(out, out, UTF_8, true, width), "ID", "KEY", "MESSAGE");
        for (int row = 0; row < narrowRows; row++) {
            table.row(0, "a", "b");
        }
        table.row(1, "alice", "no rate for EUR at all");
        table.row(2, "bob", null);
        table.print();
        return out.toString(UTF_8).lines().toList();
    }
}
