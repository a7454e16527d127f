package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.internal.LetterAccess;
import io.github.kafkatxn.deadletter.internal.LetterAnswer;
import io.github.kafkatxn.deadletter.internal.LetterQueries;
import io.github.kafkatxn.deadletter.internal.LetterState.Status;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
            names = "--all",
            order = 19,
            description = "Also list the dead letters that were replayed or discarded, and show the state of each:"
                    + " open, replayed or discarded. The other flags still select among them.")
    private boolean all;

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
        Table table = new Table(terminal, cells("STATE", "ID", "FAILED AT", "INPUT", "KEY", "EXCEPTION", "MESSAGE"));
        AtomicLong listed = new AtomicLong();
        AtomicLong leftOut = new AtomicLong();
        var settings = LetterAccess.settings(builder(brokers).build());
        LetterAnswer<?> answer = LetterQueries.visitAll(settings, selection.filter(terminal), (letter, status) -> {
            if (!all && status != Status.OPEN) {
                leftOut.incrementAndGet();
                return true;
            }
            String state = status.name().toLowerCase(Locale.ROOT);
            if (json) {
                Json line = LetterJson.of(letter);
                (all ? line.put("state", state) : line).print(terminal);
            } else {
                add(table, letter, state);
            }
            return listed.incrementAndGet() < limit;
        });
        if (!json) {
            table.print();
        }
        if (listed.get() == 0 && leftOut.get() > 0) {
            terminal.note(
                    "note: the list leaves out " + Formats.count(leftOut.get(), "replayed or discarded dead letter")
                            + ". Add --all for a complete list");
        }
        return finish(terminal, answer.problems(), answer.hints());
    }

    private void add(Table table, Letter letter, String state) {
        table.row((Object[]) cells(
                state,
                letter.id(),
                letter.failedAt().truncatedTo(ChronoUnit.SECONDS).toString(),
                letter.inputTopic() + "-" + letter.inputPartition() + "@" + letter.inputOffset(),
                Formats.key(letter.record().key()),
                Formats.simpleName(letter.exception()),
                Formats.shortened(letter.message(), MESSAGE_WIDTH)));
    }

    /** {@return the cells of a row} The state follows the id, and appears only with {@code --all}. */
    private String[] cells(String state, String... others) {
        List<String> cells = new ArrayList<>(List.of(others));
        if (all) {
            cells.add(1, state);
        }
        return cells.toArray(String[]::new);
    }
}
