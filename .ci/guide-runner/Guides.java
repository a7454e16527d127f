import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;

/** Takes the steps of the guides in their order. The arguments are an empty folder for the project, and the pages. */
final class Guides {
    private final Path checkout = Path.of("").toAbsolutePath();
    private final Path project;
    private final Map<String, Terminal> terminals = new HashMap<>();

    /** For the id of a dead letter on a page, the id that the tool has printed in its place. */
    private final Map<String, String> letterIds = new HashMap<>();

    private Terminal server;

    private Guides(Path project) {
        this.project = project;
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> ProcessHandle.current().descendants().toList().forEach(ProcessHandle::destroyForcibly)));
        try {
            var steps = new ArrayList<Page.Step>();
            for (String page : List.of(args).subList(1, args.length)) {
                steps.addAll(Page.read(Path.of(page)));
            }
            new Guides(Path.of(args[0])).follow(steps);
            System.out.println("Each command has done what its page says.");
        } catch (Mismatch e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    private void follow(List<Page.Step> steps) throws IOException, InterruptedException {
        for (Page.Step step : steps) {
            try {
                take(step);
            } catch (Mismatch e) {
                throw new Mismatch("\nFailed at " + step.place() + ". " + e.getMessage());
            }
        }
        for (Terminal terminal : terminals.values()) {
            terminal.finish();
        }
    }

    private void take(Page.Step step) throws IOException, InterruptedException {
        if (step.action() instanceof Page.Save save) {
            Path file = inProject(save.file());
            Files.createDirectories(file.getParent());
            Files.writeString(file, save.content());
        } else if (step.action() instanceof Page.Edit edit) {
            Path file = inProject(edit.file());
            if (!Files.exists(file) || !Files.readString(file).contains(edit.before())) {
                throw new Mismatch(edit.file() + " does not have these lines:\n" + edit.before());
            }
            Files.writeString(file, Files.readString(file).replace(edit.before(), edit.after()));
        } else if (step.action() instanceof Page.ChangeFolder change) {
            terminal(change.terminal()).changeFolder(change.toCheckout() ? checkout : project);
        } else if (step.action() instanceof Page.Enter enter) {
            System.out.println(step.place() + ": $ " + enter.command());
            enter(terminal(enter.terminal()), enter.command(), enter.output());
        } else if (step.action() instanceof Page.Watch watch) {
            terminal(watch.terminal()).watch(watch.output());
        } else if (step.action() instanceof Page.Interrupt interrupt) {
            terminal(interrupt.terminal()).interrupt(interrupt.output());
        }
    }

    private void enter(Terminal terminal, String written, List<String> output)
            throws IOException, InterruptedException {
        String line = Output.LETTER_ID.matcher(written).replaceAll(id -> letterIds.getOrDefault(id.group(), "$0"));
        Command command = Command.of(line);
        terminal.finish();
        if (command.needsServer() && (server == null || !server.isRunning())) {
            throw new Mismatch("The local server does not run.");
        }
        switch (command) {
            case INSTALL, DEFINITION -> {
                if (!String.join("", output).isBlank()) {
                    throw new Mismatch("This command prints nothing, but the page shows: " + output);
                }
                if (command == Command.DEFINITION) {
                    terminal.define(line);
                }
            }
            case SERVER -> {
                requireFreePort();
                terminal.start(line, output);
                server = terminal;
            }
            case PROGRAM -> terminal.start(line, output);
            case WRITE, READ -> learnIds(output, terminal.run(line, output, command == Command.READ));
        }
    }

    private void learnIds(List<String> shown, String printed) {
        List<String> onPage = ids(String.join("\n", shown));
        List<String> real = ids(printed);
        for (int i = 0; i < Math.min(onPage.size(), real.size()); i++) {
            letterIds.put(onPage.get(i), real.get(i));
        }
    }

    private static List<String> ids(String text) {
        return Output.LETTER_ID.matcher(text).results().map(MatchResult::group).toList();
    }

    /** Binds the port instead of connecting to it, because it may belong to a broker with real data. */
    private static void requireFreePort() throws IOException {
        for (InetAddress address : InetAddress.getAllByName("localhost")) {
            try {
                new ServerSocket(Command.PORT, 0, address).close();
            } catch (BindException e) {
                if (NetworkInterface.getByInetAddress(address) != null) { // Otherwise IPv6 is turned off.
                    throw new Mismatch("The guides need the port " + Command.PORT + " of " + address.getHostAddress()
                            + ", but it is taken. Stop the program that listens there.");
                }
            }
        }
    }

    private Path inProject(String name) {
        Path file = project.resolve(name).normalize();
        if (!file.startsWith(project)) {
            throw new Mismatch(name + " is outside the project.");
        }
        return file;
    }

    private Terminal terminal(String name) {
        return terminals.computeIfAbsent(name, key -> new Terminal(project.resolveSibling(key)));
    }
}
