package io.github.kafkatxn.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A user who follows a message or a Javadoc to a page of the manual finds that page, and the heading that it quotes.
 */
class NamedPagesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /** The folders against which the name of a page is resolved. */
    private static final List<String> FOLDERS = List.of("sdk/docs", "sdk-tests/docs", "");

    private static final Pattern JOINT_OF_STRINGS = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern LINE_BREAK = Pattern.compile("\\\\?\\R\\s*(?:\\*|//)?\\s*");
    private static final Pattern CODE_TAG = Pattern.compile("\\{@code ([^}]*)}");

    private static final Pattern CONSTANT = Pattern.compile("[A-Z]+_[A-Z_]+");

    /** The name of a page, which can follow a heading in quotes, or a constant that the page explains. */
    private static final Pattern MENTION = Pattern.compile("(?:(?:\"([A-Z][\\w ,'()?-]*)\"|\\b(" + CONSTANT
            + ")) (?:in|of) )?" + "(?:[Tt]he (?:guide|page|(reference page)) )?(?<![\\w/-])([\\w/-]+\\.md)\\b");

    /** A page, and a place on it: a heading or a constant. The place is empty if the text names only the page. */
    private record Mention(String page, String place) {
        boolean exists() {
            return FOLDERS.stream()
                    .map(folder -> ROOT.resolve(folder).resolve(page))
                    .filter(Files::isRegularFile)
                    .anyMatch(this::hasPlace);
        }

        private boolean hasPlace(Path file) {
            return CONSTANT.matcher(place).matches()
                    ? read(file).contains(place)
                    : place.isEmpty() || headings(file).contains(place);
        }
    }

    @Test
    void eachPageAndHeadingThatTheCodeNamesExists() {
        List<Mention> all = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (Path source : mainSources(ROOT)) {
            for (Mention mention : mentions(read(source))) {
                all.add(mention);
                if (!mention.exists()) {
                    missing.add(ROOT.relativize(source) + " names " + mention);
                }
            }
        }

        assertThat(missing).isEmpty();
        assertThat(all)
                .as("the search finds pages and headings")
                .contains(new Mention("reference/settings.md", "Slow brokers"));
    }

    @Test
    void aMentionCanSpanTheLinesOfAMessageOrAComment() {
        String source = """
                /**
                 * See "Slow
                 * brokers" in {@code reference/settings.md}. The reference
                 * page formats.md has the rest.
                 */
                String advice = "Follow \\"Reset offsets\\" in the guide"
                        + " opera" + "tions.md, or see"
                        + " OPEN_TRANSACTION in the guide troubleshooting.md";
                """;

        assertThat(mentions(source))
                .containsExactly(
                        new Mention("reference/settings.md", "Slow brokers"),
                        new Mention("reference/formats.md", ""),
                        new Mention("operations.md", "Reset offsets"),
                        new Mention("troubleshooting.md", "OPEN_TRANSACTION"));
    }

    @Test
    void aMentionNeedsBothItsPageAndItsPlace() {
        assertThat(new Mention("reference/settings.md", "Slow brokers").exists())
                .isTrue();
        assertThat(new Mention("reference/settings.md", "Slow").exists()).isFalse();
        assertThat(new Mention("reference/settings.md", "OPEN_TRANSACTION").exists())
                .isFalse();
        assertThat(new Mention("settings.md", "").exists()).isFalse();
    }

    private static List<Mention> mentions(String source) {
        String text = JOINT_OF_STRINGS.matcher(source).replaceAll("");
        if (!text.contains(".md")) {
            return List.of();
        }
        text = LINE_BREAK.matcher(text).replaceAll(" ");
        text = CODE_TAG.matcher(text).replaceAll("$1").replace("\\\"", "\"");
        return MENTION.matcher(text).results().map(NamedPagesTest::mention).toList();
    }

    private static Mention mention(MatchResult match) {
        String page = match.group(4);
        boolean needsFolder = match.group(3) != null && !page.contains("/");
        String place = match.group(1) != null ? match.group(1) : Objects.requireNonNullElse(match.group(2), "");
        return new Mention(needsFolder ? "reference/" + page : page, place);
    }

    private static List<String> headings(Path page) {
        return read(page)
                .lines()
                .filter(line -> line.startsWith("#"))
                .map(line -> line.replaceFirst("#+ ", "").replace("`", ""))
                .toList();
    }

    /** Skips the folders of the build, in which other tests delete files at the same time. */
    private static List<Path> mainSources(Path path) {
        if (!Files.isDirectory(path)) {
            String name = ROOT.relativize(path).toString().replace('\\', '/');
            return name.matches(".*/src/main/.*\\.(java|kt)") ? List.of(path) : List.of();
        }
        try (Stream<Path> children = Files.list(path)) {
            return children.filter(child -> !child.endsWith("target") && !child.endsWith(".git"))
                    .sorted()
                    .flatMap(child -> mainSources(child).stream())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
