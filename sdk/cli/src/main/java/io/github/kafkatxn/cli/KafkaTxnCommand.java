package io.github.kafkatxn.cli;

import io.github.kafkatxn.internal.failure.Causes;
import java.io.PrintWriter;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the tool. */
@Command(
        name = "kafka-txn",
        description = "Shows the state of a kafka-txn group, and replays or discards its dead letters.",
        mixinStandardHelpOptions = true,
        versionProvider = KafkaTxnCommand.Version.class,
        scope = ScopeType.INHERIT,
        sortOptions = false,
        abbreviateSynopsis = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:Success, also of a dry run.",
            "1:A setting, a permission or a topic is wrong.",
            "2:The command line is wrong.",
            "3:The brokers have not answered, a partition has no leader, or another replay has taken over. Repeat the command.",
            "4:The command has finished, but could not read or send some records.",
            "5:The replay was refused, because its target may be wrong."
        },
        subcommands = {StatusCommand.class, KafkaTxnCommand.Letters.class})
public final class KafkaTxnCommand {
    private KafkaTxnCommand() {}

    @Command(
            name = "letters",
            description = "Counts, lists, shows, replays and discards dead letters.",
            subcommands = {
                CountCommand.class,
                ListCommand.class,
                ShowCommand.class,
                ReplayCommand.class,
                DiscardCommand.class,
                AcceptLostStateCommand.class
            })
    static final class Letters {}

    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = KafkaTxnCommand.class.getPackage().getImplementationVersion();
            return new String[] {"kafka-txn " + Objects.requireNonNullElse(version, "(not packaged)")};
        }
    }

    /**
     * Runs one command, and ends the process with its exit code.
     *
     * @param args the command line
     */
    public static void main(String[] args) {
        System.exit(run(Terminal.ofProcess(), args));
    }

    static int run(Terminal terminal, String... args) {
        try {
            int code = new CommandLine(new KafkaTxnCommand())
                    .setExpandAtFiles(false) // A key can begin with @.
                    .setOut(new PrintWriter(terminal.out()))
                    .setParameterExceptionHandler((mistake, _) -> report(terminal, usage(mistake)))
                    .setExecutionStrategy(parsed -> {
                        if (CommandLine.printHelpIfRequested(parsed)) {
                            return Exit.OK;
                        }
                        CommandLine last = parsed.asCommandLineList().getLast();
                        if (last.getCommand() instanceof GroupCommand command) {
                            return execute(command, terminal);
                        }
                        throw new ParameterException(
                                last,
                                "Name a command: "
                                        + String.join(
                                                ", ", last.getSubcommands().keySet()));
                    })
                    .execute(args);
            terminal.flush();
            return code;
        } catch (Failure e) {
            return report(terminal, e);
        }
    }

    private static int execute(GroupCommand command, Terminal terminal) {
        try {
            return command.execute(terminal);
        } catch (RuntimeException e) {
            return report(terminal, Failure.of(e));
        } catch (OutOfMemoryError _) {
            return report(terminal, new Failure(Exit.FAILED, "The heap is full. Start java with a larger -Xmx"));
        } catch (LinkageError e) {
            return report(terminal, new Failure(Exit.FAILED, Causes.withAll("Could not load a class: " + e, e)));
        }
    }

    private static Failure usage(ParameterException mistake) {
        String message = Causes.message(mistake);
        if (mistake instanceof UnmatchedArgumentException unmatched
                && !unmatched.getSuggestions().isEmpty()) {
            message += " (similar: " + String.join(", ", unmatched.getSuggestions()) + ")";
        }
        String command = mistake.getCommandLine().getCommandSpec().qualifiedName();
        return new Failure(Exit.USAGE, message + ". See " + command + " --help");
    }

    static int report(Terminal terminal, Failure failure) {
        terminal.error(Causes.message(failure));
        return failure.exitCode();
    }
}
