package io.github.kafkatxn.api;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The names in the code of the pages for users, and in the examples. It compares bare names, so it errs on keeping. */
final class Manual {
    private static final Path ROOT = Path.of("..", "..");
    private static final List<String> SOURCES = List.of(
            "README.md",
            "sdk/docs",
            "sdk-tests/README.md",
            "sdk-tests/docs",
            "examples/src/main",
            "examples/bank/src/main",
            "examples/quickstart/src",
            "examples/spring-boot/src");

    private static final Pattern CODE = Pattern.compile("(?s)```.*?```|`[^`]+`");
    private static final Pattern CREATION = Pattern.compile("new (?:\\w+\\.)*(\\w+)");
    private static final Pattern MEMBER = Pattern.compile("(\\w+)\\(|\\b([A-Z][A-Z0-9_]+)$");
    private static final Pattern INTERFACE_OR_ENUM = Pattern.compile(" interface$|^is a Enum<");

    private final Set<String> names = new HashSet<>();

    Manual() throws IOException {
        for (String source : SOURCES) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(source))) {
                for (Path file : files.toList()) {
                    if (file.toString().endsWith(".java")) {
                        addNames(Files.readString(file));
                    } else if (file.toString().endsWith(".md")) {
                        CODE.matcher(Files.readString(file)).results().forEach(code -> addNames(code.group()));
                    }
                }
            }
        }
    }

    private void addNames(String code) {
        names.addAll(List.of(code.split("\\W+", -1)));
        CREATION.matcher(code).results().forEach(type -> names.add("new " + type.group(1)));
    }

    /**
     * {@return the types that the manual names or that their shown members lead to, each with its shown members} An
     * interface or enum that the manual names stays whole, because users choose from its members.
     */
    Api shownPartOf(Map<String, Set<String>> types) {
        Api shown = new Api();
        Set<String> reached = new HashSet<>(names);
        for (int before = 0; before < reached.size(); ) {
            before = reached.size();
            types.forEach((type, facts) -> {
                String name = type.replaceAll(".*[.$]", "");
                if (reached.contains(name)) {
                    boolean whole = names.contains(name) && facts.stream().anyMatch(INTERFACE_OR_ENUM.asPredicate());
                    facts.stream().filter(fact -> whole || shows(name, fact)).forEach(fact -> {
                        shown.add(type, fact);
                        reached.addAll(List.of(fact.split("\\W+", -1)));
                    });
                }
            });
        }
        return shown;
    }

    private boolean shows(String type, String fact) {
        Matcher member = MEMBER.matcher(fact);
        if (fact.contains(" new(") || fact.equals("users can instantiate it")) {
            return names.contains("new " + type);
        }
        return Api.isDuty(fact) || !member.find() || names.contains(member.group(member.group(1) == null ? 2 : 1));
    }
}
