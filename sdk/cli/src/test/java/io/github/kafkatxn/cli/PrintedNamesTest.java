package io.github.kafkatxn.cli;

import static io.github.kafkatxn.cli.Letters.letter;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The tool accepts the names and the commands that it prints. */
@Timeout(120)
class PrintedNamesTest {
    @AutoClose
    private final Letters cluster = new Letters();

    private Run letters(String line) {
        return Run.of("letters " + line + cluster.flags);
    }

    @Test
    void aSimpleNameChangesLettersOnlyIfItMeansOneClass() {
        cluster.write(Stream.of(letter("a", "x.Late"), letter("b", "y.Late"), letter("c", "x.Shop$Bug")));

        Run count = letters("count --exception Late --since 2000-01-01");
        assertThat(count.out()).startsWith("2 dead letters");
        assertThat(count.err()).contains("--since 2000-01-01 is read as 2000-01-01T00:00:00Z");
        letters("discard --exception Late --execute").fails(Exit.USAGE, "ambiguous", "x.Late, y.Late");

        Run discard = letters("discard --exception Bug --since 1d --execute");
        assertThat(discard.out()).contains("Discarded 1 dead letter.");
        assertThat(discard.err()).contains("--since 1d is read as", "Bug is read as x.Shop$Bug");
        assertThat(letters("count --json").json()).containsEntry("byException", Map.of("x.Late", 1, "y.Late", 1));
    }

    @Test
    void aLostStateNamesTheCommandThatAcceptsIt() {
        cluster.write(Stream.of(letter("a", "E")));
        letters("discard --all --execute").ok();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafka.bootstrapServers()))) {
            Letters.get(admin.deleteTopics(List.of("dead-state")).all());
        }

        assertThat(letters("accept-lost-state").ok()).startsWith("Dry run");
        letters("count").fails(Exit.FAILED, "kafka-txn letters accept-lost-state");
        letters("accept-lost-state --execute").ok();
        assertThat(letters("count").ok()).startsWith("1 dead letter");
    }
}
