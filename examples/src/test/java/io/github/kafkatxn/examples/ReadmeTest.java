package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The README and the guides contain only code that compiles, and links to files and headings that exist. */
class ReadmeTest {
    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern FILE_LINK = Pattern.compile("]\\((?!http|#)([^)#]+)");
    private static final Pattern HEADING_LINK = Pattern.compile("]\\((?!http)([^)#]*#[^)]+)");
    private static final Pattern HEADING = Pattern.compile("^#+ (.*)", Pattern.MULTILINE);
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path README = ROOT.resolve("README.md");

    /** The classes whose code the guides quote. */
    private static final Pattern CODE = Pattern.compile("(ReadmeCode|MigrationCode|InDoubtCommitTest|Transfers"
            + "|LoopApp|ListApp|TransferService|TransferLoopTest|TransfersTest|Numbering|SingleCallsApp|ShareApp|ProcessorApp|LoopAppTest"
            + "|ShareWorker|ShareWorkerMockTest|PayOrders|PayOrdersWithKafkaProducer|ProducerRecipesTest"
            + "|Bank|BookedIds|MissingOutputs|BankOnMySqlContract"
            + "|LocalKafka|OrderController|PaymentsApplication|SerdesContract|DatabaseTest"
            + "|AgentApplication|TenantHook|SchemaRegistryGuideTest|FailedRecordsGuideTest|Payments|PaymentsCheckTest"
            + "|Invoices|QuarkusPayments|MicronautPayments|ShopApplication|OrderPaymentTest|KafkaTestBeans)\\.java");

    private static final StringBuilder COMPILED = new StringBuilder();

    @BeforeAll
    static void readCode() throws IOException {
        for (Path file : find(ROOT, CODE)) {
            COMPILED.append(withoutSpaces(Files.readString(file)));
        }
    }

    static List<Path> files() {
        return find(ROOT, Pattern.compile(".*\\.md"));
    }

    /** Skips the folders of the build, in which other tests delete files at the same time. */
    private static List<Path> find(Path path, Pattern name) {
        if (!Files.isDirectory(path)) {
            return name.matcher(path.getFileName().toString()).matches() ? List.of(path) : List.of();
        }
        try (Stream<Path> children = Files.list(path)) {
            return children.filter(child -> !child.endsWith("target") && !child.endsWith(".git"))
                    .sorted()
                    .flatMap(child -> find(child, name).stream())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyJavaBlockIsCompiled(Path file) throws IOException {
        assertThat(all(JAVA_BLOCK, file))
                .allSatisfy(block -> assertThat(COMPILED).contains(withoutSpaces(block)));
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyLinkedFileExists(Path file) throws IOException {
        assertThat(all(FILE_LINK, file))
                .allSatisfy(link -> assertThat(file.resolveSibling(link)).exists());
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyLinkedHeadingExists(Path file) throws IOException {
        for (String link : all(HEADING_LINK, file)) {
            String[] parts = link.split("#", 2);
            assertThat(all(HEADING, parts[0].isEmpty() ? file : file.resolveSibling(parts[0])))
                    .as(link)
                    .map(heading -> heading.toLowerCase(Locale.ROOT)
                            .replaceAll("[^\\w -]", "")
                            .replace(' ', '-'))
                    .contains(parts[1]);
        }
    }

    @Test
    void theReadmeShowsCode() throws IOException {
        assertThat(all(JAVA_BLOCK, README)).isNotEmpty();
    }

    private static List<String> all(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file))
                .results()
                .map((MatchResult match) -> match.group(1))
                .toList();
    }

    /** The formatter breaks lines differently. */
    private static String withoutSpaces(String code) {
        return code.replaceAll("\\s+", "");
    }
}
