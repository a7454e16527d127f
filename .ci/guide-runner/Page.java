import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the steps of a guide from its code blocks.
 *
 * <ul>
 *   <li>A block is a file of the project if the text before it ends like "save this as `pom.xml`:".
 *   <li>The sentence "Save [A.java](link) as `file`, without its `package` line" copies the linked file.
 *   <li>A {@code diff} block changes the file that the text before it names last, followed by a colon.
 *   <li>A {@code console} block begins with a line such as "# Terminal 2" or "# Terminal 2, in the project". A command
 *       follows "$ ", and "^C" stops it. Each other line is output of the last command in that terminal; see
 *       {@link Output}.
 *   <li>Any other {@code java} or {@code mermaid} block is no step. Each further block is an error, so that no command
 *       stays untested.
 * </ul>
 */
final class Page {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```$");
    private static final Pattern SAVE = Pattern.compile("[Ss]ave\\s+\\w+(?:\\s+\\w+)?\\s+as\\s+`([^`]+)`:\\s*\\z");
    private static final Pattern COPY = Pattern.compile(
            "Save \\[[^]]+]\\(([^)]+)\\) as `([^`]+)`, without its `package` line".replace(" ", "\\s+"));
    private static final Pattern FILE = Pattern.compile("`([^`]+)`:\\s*\\z");
    private static final Pattern TERMINAL = Pattern.compile("# (Terminal \\d)(?:, in the (checkout|project))?");
    private static final Set<String> ILLUSTRATIONS = Set.of("java", "mermaid");

    /** A step, with the page and the line that describe it. */
    record Step(String place, Action action) {}

    sealed interface Action {}

    record Save(String file, String content) implements Action {}

    record Edit(String file, String before, String after) implements Action {}

    record ChangeFolder(String terminal, boolean toCheckout) implements Action {}

    record Enter(String terminal, String command, List<String> output) implements Action {}

    record Watch(String terminal, List<String> output) implements Action {}

    record Interrupt(String terminal, List<String> output) implements Action {}

    private final Path file;
    private final List<Step> steps = new ArrayList<>();

    private Page(Path file) {
        this.file = file;
    }

    static List<Step> read(Path file) throws IOException {
        var page = new Page(file);
        String text = Files.readString(file).replace("\r", "");
        Matcher block = BLOCK.matcher(text);
        for (int end = 0; block.find(); end = block.end()) {
            Matcher copy = COPY.matcher(text).region(end, block.start());
            while (copy.find()) {
                page.addCopy(text.substring(0, copy.start()), copy.group(1), copy.group(2));
            }
            page.addBlock(text.substring(0, block.start()), block.group(1), block.group(2));
        }
        if (page.steps.stream().noneMatch(step -> step.action() instanceof Enter)) {
            throw new Mismatch(file + ": the page has no command.");
        }
        return page.steps;
    }

    private void addCopy(String before, String link, String target) throws IOException {
        int line = (int) before.lines().count() + 1;
        if (!Files.isRegularFile(file.resolveSibling(link))) {
            throw notUnderstood(line, link + " is no file");
        }
        add(line, new Save(target, Files.readString(file.resolveSibling(link)).replaceFirst("(?m)^package .*", "")));
    }

    private void addBlock(String before, String language, String content) {
        int line = (int) before.lines().count() + 1;
        Matcher save = SAVE.matcher(before);
        Matcher edited = FILE.matcher(before);
        if (language.equals("console")) {
            addConsole(line + 1, content.lines().toList());
        } else if (save.find()) {
            add(line, new Save(save.group(1), content));
        } else if (language.equals("diff") && edited.find()) {
            add(line, new Edit(edited.group(1), side(content, "+"), side(content, "-")));
        } else if (!ILLUSTRATIONS.contains(language)) {
            throw notUnderstood(line, "this block is neither a console, nor a file to save or to change");
        }
    }

    private static String side(String diff, String without) {
        var side = new StringBuilder();
        diff.lines()
                .filter(line -> !line.startsWith(without))
                .forEach(line -> side.append(line.replaceFirst(".", "")).append('\n'));
        return side.toString();
    }

    private void addConsole(int firstLine, List<String> lines) {
        String terminal = "";
        int next = 0;
        while (next < lines.size()) {
            int number = firstLine + next;
            String line = lines.get(next++);
            Matcher heading = TERMINAL.matcher(line);
            boolean isHeading = heading.matches();
            if (!isHeading && (terminal.isEmpty() || line.startsWith("# "))) {
                throw notUnderstood(number, "expected a line such as \"# Terminal 2, in the project\"");
            }
            while (line.endsWith("\\") && next < lines.size()) {
                line += "\n" + lines.get(next++);
            }
            List<String> output = lines.subList(next, lines.size()).stream()
                    .takeWhile(text -> !text.startsWith("$ ") && !text.startsWith("# ") && !text.equals("^C"))
                    .toList();
            next += output.size();
            if (isHeading) {
                terminal = heading.group(1);
                if (heading.group(2) != null) {
                    add(number, new ChangeFolder(terminal, heading.group(2).equals("checkout")));
                }
                if (!String.join("", output).isBlank()) {
                    add(number, new Watch(terminal, output));
                }
            } else if (line.equals("^C")) {
                add(number, new Interrupt(terminal, output));
            } else {
                add(number, new Enter(terminal, line.substring(2), output));
            }
        }
    }

    private void add(int line, Action action) {
        steps.add(new Step(file + ":" + line, action));
    }

    private Mismatch notUnderstood(int line, String reason) {
        return new Mismatch(file + ":" + line + ": " + reason + ". See .ci/guide-runner/Page.java.");
    }
}
