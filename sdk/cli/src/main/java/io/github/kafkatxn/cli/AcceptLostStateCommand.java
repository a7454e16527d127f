package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "accept-lost-state",
        description = "Continues after the state topic was deleted or damaged. Dead letters whose state is lost"
                + " become available again, although they may have been replayed. Afterwards, discard those that were"
                + " already replayed.")
final class AcceptLostStateCommand extends LetterCommand {
    @Option(names = "--execute", order = 30, description = "Make the change. Without it, the command only explains.")
    private boolean execute;

    @Override
    int run(Brokers brokers, Terminal terminal) {
        DeadLetters letters = builder(brokers).build();
        if (execute) {
            letters.acceptLostState();
        }
        if (json) {
            new Json().put("dryRun", !execute).print(terminal);
        } else if (execute) {
            terminal.line(
                    "Dead letters whose state was lost are available again. List them, and discard those that were"
                            + " already replayed.");
        } else {
            terminal.line("Dry run: --execute would make the dead letters whose state is lost available again, although"
                    + " they may have been replayed.");
        }
        return Exit.OK;
    }
}
