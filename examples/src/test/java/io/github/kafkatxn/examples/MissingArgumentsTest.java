package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class MissingArgumentsTest {

    @ParameterizedTest
    @ValueSource(classes = {RowsToEvents.class, RowWorkers.class, PaymentLoop.class})
    void anApplicationNamesItsArguments(Class<?> application) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), application.getName())
                .redirectErrorStream(true)
                .start();

        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(printed).contains("Arguments: BOOTSTRAP_SERVERS").doesNotContain("Exception");
        assertThat(process.waitFor()).isEqualTo(2);
    }
}
