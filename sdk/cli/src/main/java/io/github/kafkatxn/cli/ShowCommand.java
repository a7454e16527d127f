package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters.Page;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import java.util.List;
import org.apache.kafka.common.header.Header;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(name = "show", description = "Shows one dead letter with its key, its value and all its headers.")
@SuppressWarnings("NullAway.Init") // picocli sets the required flag.
final class ShowCommand extends LetterCommand {
    @Option(
            names = "--id",
            required = true,
            paramLabel = "ID",
            order = 20,
            description = "The id of the dead letter, from \"letters list\". Required.")
    private String id;

    @Override
    void checkFlags() {
        Selection.checkId(id);
    }

    @Override
    int run(Brokers brokers, Terminal terminal) {
        Page page = builder(brokers).build().list(LetterFilter.of(List.of(id)), null, 1);
        if (page.letters().isEmpty()) {
            if (page.problems().first().stream().noneMatch(problem -> id.equals(problem.id()))) {
                throw new Failure(
                        Exit.FAILED,
                        "The group " + group + " has no dead letter " + id + ". It may have been replayed, discarded or"
                                + " deleted, or belong to another group. \"letters list --all\" also shows replayed and discarded dead letters");
            }
        } else if (json) {
            LetterJson.of(page.letters().getFirst()).print(terminal);
        } else {
            print(page.letters().getFirst(), terminal);
        }
        return finish(terminal, page.problems(), page.hints());
    }

    private static void print(Letter letter, Terminal terminal) {
        Table fields = new Table(terminal, "id", letter.id());
        fields.row("failed at", letter.failedAt());
        fields.row("key", Formats.content(letter.record().key()));
        fields.row("value", Formats.content(letter.record().value()));
        fields.print();
        terminal.line("");
        Table headers = new Table(terminal, "HEADER", "VALUE");
        for (Header header : letter.record().headers()) {
            headers.row(header.key(), Formats.content(header.value()));
        }
        headers.print();
    }
}
