import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the output of a command with the lines that a page shows.
 *
 * <p>The command must print exactly the lines of the page, in their order. Only the log is treated differently: several
 * threads write it, and a busy machine adds warnings. So each line of the log that the page shows must occur somewhere,
 * and further ones are allowed.
 *
 * <p>Times, the ids of dead letters and the widths of columns may differ. On the page, "..." stands for the omitted
 * part of a line.
 */
final class Output {
    static final Pattern LETTER_ID = Pattern.compile("\\b\\d+-\\d+-[\\w-]{22}");

    private static final Pattern TIME =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z|\\b\\d{13}\\b|\\b(\\d+m)?\\d+s\\b");
    private static final Pattern LEVEL = Pattern.compile("(INFO|WARN|ERROR) .*");
    private static final Pattern REST_OF_ENTRY =
            Pattern.compile("\\s.*|Caused by: .*|[a-z]+\\.[\\w.$]+(Exception|Error)(: .*)?");
    private static final Pattern COLOUR = Pattern.compile("\\e\\[[\\d;]*m");

    private final List<String> printed = new ArrayList<>();
    private final List<String> logged = new ArrayList<>();

    Output(String text) {
        boolean inLog = false;
        for (String line : COLOUR.matcher(text).replaceAll("").lines().toList()) {
            if (!line.isBlank() && !line.startsWith("Picked up JAVA_TOOL_OPTIONS")) {
                inLog = LEVEL.matcher(line).matches()
                        || inLog && REST_OF_ENTRY.matcher(line).matches();
                (inLog ? logged : printed).add(line);
            }
        }
    }

    /** {@return the lines that only the page has, after "-", and those that only the command has printed, after "+"} */
    List<String> differenceFrom(Output page) {
        var difference = new ArrayList<String>();
        for (int i = 0; i < Math.max(printed.size(), page.printed.size()); i++) {
            boolean shown = i < page.printed.size();
            boolean seen = i < printed.size();
            if (shown && seen && matches(page.printed.get(i), printed.get(i))) {
                continue;
            }
            if (shown) {
                difference.add("- " + page.printed.get(i));
            }
            if (seen) {
                difference.add("+ " + printed.get(i));
            }
        }
        page.logged.stream()
                .filter(shown -> logged.stream().noneMatch(line -> matches(shown, line)))
                .forEach(shown -> difference.add("- " + shown));
        return difference;
    }

    List<String> logEntriesMissingIn(Output page) {
        return logged.stream()
                .filter(line -> LEVEL.matcher(line).matches())
                .filter(line -> page.logged.stream().noneMatch(shown -> matches(shown, line)))
                .toList();
    }

    private static boolean matches(String shown, String line) {
        return normal(line)
                .matches(Stream.of(normal(shown).split(" ?\\.\\.\\. ?", -1))
                        .map(Pattern::quote)
                        .collect(Collectors.joining(".*")));
    }

    private static String normal(String line) {
        String withoutIds = LETTER_ID.matcher(line).replaceAll("ID");
        return TIME.matcher(withoutIds)
                .replaceAll("TIME")
                .replaceAll("\\s+", " ")
                .strip();
    }
}
