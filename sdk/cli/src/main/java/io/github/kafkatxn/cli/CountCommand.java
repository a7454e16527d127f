package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters.Counts;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "count", description = "Counts the dead letters by exception and by input topic.")
final class CountCommand extends LetterCommand {
    @Mixin
    private Selection selection = new Selection();

    @Override
    void checkFlags() {
        selection.check();
    }

    @Override
    int run(Brokers brokers, Terminal terminal) {
        selection.explainTimes(terminal);
        Counts counts = builder(brokers).build().count(selection.filter(terminal));
        if (json) {
            Json result = new Json()
                    .put("total", counts.total())
                    .put("byException", counts.byException())
                    .put("byInputTopic", counts.byInputTopic());
            LetterJson.withFindings(result, counts.problems(), counts.hints()).print(terminal);
        } else {
            terminal.line(Formats.count(counts.total(), "dead letter"));
            print(terminal, "EXCEPTION", counts.byException());
            print(terminal, "INPUT TOPIC", counts.byInputTopic());
        }
        return finish(terminal, counts.problems(), counts.hints());
    }

    private static void print(Terminal terminal, String title, Map<String, Long> counts) {
        if (!counts.isEmpty()) {
            terminal.line("");
            Table table = new Table(terminal, "LETTERS", title);
            counts.forEach((name, count) -> table.row(count, name));
            table.print();
        }
    }
}
