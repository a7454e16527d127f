package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class CsvTest {

    @Test
    void splitsAtCommasAndTrims() {
        assertThat(Csv.fields("a, b ,,c")).containsExactly("a", "b", "", "c");
        assertThat(Csv.fields("")).containsExactly("");
    }

    @Test
    void quotedFieldsMayHaveCommasAndQuotes() {
        assertThat(Csv.fields("\"a,b\",\"say \"\"c\"\"\",d")).containsExactly("a,b", "say \"c\"", "d");
    }

    @Test
    void aQuoteInsideAFieldIsText() {
        assertThat(Csv.fields("5\" nail,6\" nail")).containsExactly("5\" nail", "6\" nail");
    }

    @Test
    void aQuotedFieldMayHaveSpacesBeforeItAndTextAfterIt() {
        assertThat(Csv.fields("1, \"a,b\",\"Big\" Joe")).containsExactly("1", "a,b", "Big Joe");
    }

    @Test
    void aWideSpaceIsText() {
        assertThat(Csv.fields("1, \u3000a\u3000 ,\"b\u3000\"")).containsExactly("1", "\u3000a\u3000", "b\u3000");
    }

    @Test
    void aSecondRowIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Csv.fields("a,b\nc,d"))
                .withMessageContaining("line break");
    }

    @Test
    void anOpenQuoteIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Csv.fields("a,\"b"))
                .withMessageContaining("a,\"b");
    }
}
