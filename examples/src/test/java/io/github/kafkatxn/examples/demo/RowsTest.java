package io.github.kafkatxn.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RowsTest {
    @TempDir
    private Path folder;

    @Test
    void theDefaultInputHasTenThousandRows() {
        Rows rows = Rows.read(Optional.empty());
        assertThat(rows.columns()).hasSize(14).startsWith("Airport Name", "Aircraft Make Model");
        assertThat(rows.lines()).hasSize(10_000);
    }

    @Test
    void theFirstLineOfACsvFileNamesTheColumns() throws IOException {
        Rows rows = read("in.CSV", "a,b\n1,2\n\n3,4\n");
        assertThat(rows.columns()).containsExactly("a", "b");
        assertThat(rows.lines()).containsExactly("1,2", "3,4");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\uFEFFname,price\nnail,\"1,5\"\nscrew,2\n",
                "name;price\r\nnail;1,5\r\nscrew;2\r\n",
                "name\tprice\nnail\t1,5\nscrew\t2\n",
                "name|price\nnail|1,5\nscrew|2",
                "\n,\nname,price\nnail,\"1,5\"\n,\nscrew,2\n",
                ";;\nname,price\nnail,\"1,5\"\n;;\nscrew,2\n",
                "name;price;\nnail;1,5;\nscrew;2;\n",
                "\"name\"; \"price\"\n\"nail\"; \"1,5\"\n\"screw\"; \"2\"\n"
            })
    void aFileOfASpreadsheetGivesTheRowsOfACleanFile(String content) throws IOException {
        assertThat(read("in.csv", content))
                .isEqualTo(new Rows(List.of("name", "price"), List.of("nail,\"1,5\"", "screw,2")));
    }

    @Test
    void aByteOrderMarkSelectsUtf16() throws IOException {
        Path file = Files.writeString(folder.resolve("in.csv"), "\uFEFFa\tb\n1\t2\n", StandardCharsets.UTF_16LE);
        assertThat(Rows.read(Optional.of(file))).isEqualTo(new Rows(List.of("a", "b"), List.of("1,2")));
    }

    @Test
    void aSingleColumnMayContainSeparators() throws IOException {
        assertThat(read("in.csv", "text\n\"one, two\"\nthree; four\nfive\n"))
                .isEqualTo(new Rows(List.of("text"), List.of("one, two", "three; four", "five")));
    }

    @Test
    void aMalformedRowStaysMalformed() throws IOException {
        assertThat(read("in.csv", "a;b\n1;2\n3,4\n5;6;7\n8;9\n").lines())
                .containsExactly("1,2", "\"3,4\"", "5,6,7", "8,9");
    }

    static Stream<Arguments> unclearFiles() {
        return Stream.of(
                arguments("Prices\n\na,b\n1,2\n", "line 1 does not name the 2 columns"),
                arguments("Prices, May\na;b;c\n1;2;3\n", "line 1 does not name the 3 columns"),
                arguments("Prices,,\na,b,c\n1,2,3\n", "column 2 has no name in line 1"),
                arguments("a,b\n1,2\n3,\"\n\"x\",y\n4,z\n", "line 3 leaves a quote open"),
                arguments("a,a\n1,2\n", "two columns have the name a"),
                arguments("a,b;c\n1,2;3\n", "both ',' and ';' could separate"),
                arguments("sep=;\na;b\n1;2\n", "delete any line above the column names"),
                arguments("a,b\n\n1,2\n3,\"x", "line 4 leaves a quote open"),
                arguments("a,b\n1,\"2\n2\"\n3,\"x\n4,y\n", "line 4 leaves a quote open"),
                arguments("a,b\n1,2\n3,\"x\n4,\"y\"\n5,z\n", "line 3 leaves a quote open"));
    }

    @ParameterizedTest
    @MethodSource("unclearFiles")
    void anUnclearFileIsRejectedWithItsCause(String content, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("in.csv", content))
                .withMessageContainingAll("in.csv", cause);
    }

    @Test
    void anyOtherFileIsText() throws IOException {
        Rows rows = read("in.txt", "one, two\nthree\n");
        assertThat(rows.columns()).containsExactly("text");
        assertThat(rows.lines()).containsExactly("one, two", "three");
    }

    @Test
    void aFileWithoutRowsIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("in.csv", "a,b\n"))
                .withMessageContaining("in.csv has no rows");
    }

    /** The same bytes are other letters in another code page. The only special letter is at the end of a long file. */
    @ParameterizedTest
    @CsvSource({"windows-1252, Müller", "windows-1252, 5 €", "windows-1250, Łódź", "windows-1251, Привет", "UTF-16LE, é"
    })
    void anotherEncodingIsRejectedUntilTheUserNamesIt(Charset encoding, String last) throws IOException {
        String content = "id;text\r\n" + "1;the first rows\r\n".repeat(1000) + "2;" + last;
        assertThat(read("in.csv", content).lines()).endsWith("2," + last);
        Optional<Path> file = Optional.of(Files.writeString(folder.resolve("in.csv"), content, encoding));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Rows.read(file))
                .withMessageContainingAll("it is not text in UTF-8", "--encoding");
        assertThat(Rows.read(file, encoding).lines()).endsWith("2," + last);
    }

    /** These bytes are valid UTF-8 too. */
    @Test
    void utf16WithoutAMarkIsRejected() throws IOException {
        Path file = Files.writeString(folder.resolve("in.txt"), "Привет\n", StandardCharsets.UTF_16LE);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Rows.read(Optional.of(file)))
                .withMessageContainingAll("NUL character", "--encoding UTF-16LE");
    }

    @Test
    void aByteOrderMarkOverridesTheNamedEncoding() throws IOException {
        Path file = Files.writeString(folder.resolve("in.txt"), "\uFEFF5 €");
        assertThat(Rows.read(Optional.of(file), Charset.forName("windows-1252")).lines())
                .containsExactly("5 €");
    }

    /** Damaged UTF-8, the same after a byte order mark, and a workbook. */
    @ParameterizedTest
    @ValueSource(strings = {"c3bc20c3a420ff", "efbbbf61ff20ff", "504b03041400ff"})
    void aFileThatIsNoTextIsRejected(String hex) throws IOException {
        Path file = Files.write(folder.resolve("in.txt"), HexFormat.of().parseHex(hex));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Rows.read(Optional.of(file)))
                .withMessageContaining("it is not text in UTF-8");
    }

    @ParameterizedTest
    @ValueSource(strings = {",", ";", "\t"})
    void aQuotedCellMayContainLineBreaks(String separator) throws IOException {
        String content = "id#note#city\r\n1#\"one\r\n\r\n\"\"two\"\"\"#\"a\nb\"\r\n2#5\" nail#c\r\n";
        assertThat(read("in.csv", content.replace("#", separator)).lines())
                .containsExactly("1,\"one\n\n\"\"two\"\"\",\"a\nb\"", "2,\"5\"\" nail\",c");
    }

    @Test
    void oneCellMayHaveALineBreakAndAnotherTextAfterItsQuote() throws IOException {
        assertThat(read("in.csv", "note,name\n\"one\ntwo\" ,\"Big\" Joe\n").lines())
                .containsExactly("\"one\ntwo\",Big Joe");
    }

    @Test
    void aCellKeepsItsWideSpaces() throws IOException {
        assertThat(read("in.csv", "a;b\n1;\u3000x\n2;\"\u3000y\"\n").lines()).containsExactly("1,\u3000x", "2,\u3000y");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Привет", "Ärger", "Müller", "5 €"})
    void utf8ThatIsCutInALetterIsRejected(String word) throws IOException {
        byte[] whole = (word + " é").getBytes(StandardCharsets.UTF_8);
        Path file = Files.write(folder.resolve("in.txt"), Arrays.copyOf(whole, whole.length - 1));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Rows.read(Optional.of(file)))
                .withMessageContaining("it is not text in UTF-8");
    }

    @Test
    void aDirectoryIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Rows.read(Optional.of(folder)))
                .withMessageContaining("it is a directory");
    }

    private Rows read(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        Files.writeString(file, content, StandardCharsets.UTF_8);
        return Rows.read(Optional.of(file));
    }
}
