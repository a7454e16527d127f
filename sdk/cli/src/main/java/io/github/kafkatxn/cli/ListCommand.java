package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters.Counts;
import io.github.kafkatxn.deadletter.Letter;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "list", description = "Lists the dead letters. With --json, each line is one whole dead letter.")
final class ListCommand extends LetterCommand {
    private static final int MESSAGE_WIDTH = 60;

    @Mixin
    private Selection selection = new Selection();

    @Option(
            names = "--limit",
            paramLabel = "N",
            order = 30,
            description = "The most dead letters to list. Default: all.")
    private long limit = Long.MAX_VALUE;

    @Override
    void checkFlags() {
        selection.check();
        require(limit > 0, "--limit " + limit + " must be at least 1");
    }

    @Override
    int run(Brokers brokers, Terminal terminal) {
        selection.explainTimes(terminal);
        Table table = new Table(terminal, "ID", "FAILED AT", "INPUT", "KEY", "EXCEPTION", "MESSAGE");
        AtomicLong listed = new AtomicLong();
        Counts counts = builder(brokers).build().visit(selection.filter(terminal), letter -> {
            if (json) {
                LetterJson.of(letter).print(terminal);
            } else {
                add(table, letter);
            }
            return listed.incrementAndGet() < limit;
        });
        if (!json) {
            table.print();
        }
        return finish(terminal, counts.problems(), counts.hints());
    }

    private static void add(Table table, Letter letter) {
        table.row(
                letter.id(),
                letter.failedAt().truncatedTo(ChronoUnit.SECONDS),
                letter.inputTopic() + "-" + letter.inputPartition() + "@" + letter.inputOffset(),
                Formats.key(letter.record().key()),
                Formats.simpleName(letter.exception()),
                Formats.shortened(letter.message(), MESSAGE_WIDTH));
    }
}
