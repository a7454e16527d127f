package io.github.kafkatxn.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each mistake ends the tool with one line that names it. */
@Timeout(60)
class BadInputTest {
    private static final String MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";
    private static final String SASL = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=";

    /** Accepts connections, and never answers. */
    @AutoClose
    private final ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

    private final String server = "localhost:" + silent.getLocalPort();
    private final String flags = " --bootstrap-server " + server + " --group payments --timeout 300ms";

    @TempDir
    private Path folder;

    BadInputTest() throws IOException {}

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            discard --execute --input-topic orders --befor 2030-01-31T12:00:00Z | '--befor'
            discard --execute                                                   | either with --all
            discard --execute --all --key a                                     | either with --all
            discard --execute --all --dry-run                                   | either --execute or --dry-run
            discard --execute --key a --key b                                   | only once
            discard --execute --before 2030-01-31T12:00:00                      | time with its zone
            replay --all --retry-topic retries --since 2030-01-31               | 2030-01-31T00:00Z for UTC
            list --since yesterday                                              | 'yesterday' must be a time
            list --since 2030-01-02T00:00Z --before 2030-01-01T00:00Z           | must be earlier
            list --key-hex 0xf                                                  | pairs of hex digits
            list --limit 0                                                      | --limit 0
            show --id 7                                                         | '7' is not the id
            replay --all                                                        | Name the target
            replay --all --retry-topic retries --to-input-topics                | Name the target
            """)
    void aWrongCommandLine(String command, String cause) {
        Run.of("letters " + command + " --dead-letter-topic dead" + flags).fails(Exit.USAGE, cause);
    }

    @Test
    void aMissingCommandOrFlag() {
        Run.of("letters").fails(Exit.USAGE, "count, list, show, replay, discard");
        Run.of("status").fails(Exit.USAGE, "--bootstrap-server", "--group");
        Run.of("status" + flags.replace("300ms", "soon")).fails(Exit.USAGE, "'soon'");
        assertThat(Run.of("letters replay --help").ok()).contains("--execute", "Exit codes");
    }

    @Test
    void brokersThatDoNotAnswer() {
        Run.of("status" + flags).fails(Exit.REPEAT, server, "300 ms", "PLAINTEXT");
        Run.of("letters count --dead-letter-topic dead" + flags).fails(Exit.REPEAT, server);
    }

    @ParameterizedTest
    @CsvSource({"windows-1252", "windows-1251", "UTF-16LE"})
    void aFileInAnotherEncodingIsRefused(Charset charset) throws IOException {
        Path file = Files.writeString(folder.resolve("a"), "ssl.key.password=5 €", charset);
        Run.of("status --command-config " + file + flags).fails(Exit.FAILED, "Save it as UTF-8");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,true", "UTF-8,false", "UTF-16LE,true", "UTF-16BE,true"})
    void aFileAsEditorsSaveIt(Charset charset, boolean byteOrderMark) throws IOException {
        String text = "security.protocol = SASL_SSL \r\n# login\r\nsasl.jaas.config=" + MODULE
                + " required \\ \r\n  username=\"a\" password=\"Zoë\";\r\n";
        Path file = Files.writeString(folder.resolve("a"), (byteOrderMark ? "\ufeff" : "") + text, charset);

        ClientConfig config = ClientConfig.read(file);

        assertThat(config.properties())
                .isEqualTo(Map.of(
                        "security.protocol",
                        "SASL_SSL",
                        "sasl.jaas.config",
                        MODULE + " required username=\"a\" password=\"Zoë\";"));
        assertThat(config.secrets()).containsExactly("Zoë");
    }

    /** Kafka's tools load the file with {@code Utils.loadProps}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a"b\\c | write each backslash twice | a\\\\"b\\\\\\\\c
            grün   | such as \\u00fc            | gr\\u00fcn
            """)
    void theAdviceGivesThisToolAndThoseOfKafkaThePassword(String password, String advice, String edited)
            throws IOException {
        String login = SASL + MODULE + " required username=\"a\" password=\"PASSWORD\";";
        Path file = Files.writeString(folder.resolve("a"), login.replace("PASSWORD", password), ISO_8859_1);
        Run.of("status --command-config " + file + flags).fails(Exit.FAILED, advice);

        Files.writeString(file, login.replace("PASSWORD", edited), UTF_8);

        assertThat(passwordIn(ClientConfig.read(file).properties())).isEqualTo(password);
        assertThat(passwordIn(Utils.loadProps(file.toString()))).isEqualTo(password);
    }

    private static String passwordIn(Map<?, ?> properties) {
        var login = new Password(String.valueOf(properties.get("sasl.jaas.config")));
        return String.valueOf(JaasContext.loadClientContext(Map.of("sasl.jaas.config", login))
                .configurationEntries()
                .getFirst()
                .getOptions()
                .get("password"));
    }

    @Test
    void aFileThatCannotBeUsed() throws IOException {
        Run.of("status --command-config " + folder.resolve("missing") + flags)
                .fails(Exit.FAILED, "missing does not exist");
        Run.of("status --command-config " + folder + flags).fails(Exit.FAILED, "cannot be read");
        with("\0\1").fails(Exit.FAILED, "not a text file");
        with("ssl.truststore.location=C:\\users\\trust.jks").fails(Exit.FAILED, "backslash");
        with("security.protocol=TLS").fails(Exit.FAILED, "security.protocol");
        with("security.protocol=SSL\nssl.truststore.location=missing.jks").fails(Exit.FAILED, "missing.jks");
        with(SASL + "vault.Login required;").fails(Exit.FAILED, "vault.Login");
    }

    @Test
    void aMisspeltPropertyOrMechanism() throws IOException {
        String login = SASL + MODULE + " required username=\"a\" password=\"hunter2\";";
        with(login.replace("=PLAIN\n", "=plain\n")).fails(Exit.FAILED, "sasl.mechanism=plain", "Write PLAIN");
        with(login.replace("=PLAIN\n", "=PLIAN\n")).fails(Exit.FAILED, "sasl.mechanism=PLIAN");
        with(login).fails(Exit.REPEAT, "No broker");

        Run name = with(login.replace("protocol", "protocoll"));
        assertThat(name.err().lines()).hasSize(2).allMatch(line -> line.endsWith("Did you mean 'security.protocol'?"));
        assertThat(name.code()).isEqualTo(Exit.FAILED);

        Run harmless = with("linger.mss=5");
        assertThat(harmless.err()).containsSubsequence("hint: ", "'linger.mss'", "error: No broker");
        assertThat(harmless.code()).isEqualTo(Exit.REPEAT);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                SASL + MODULE + " required username=\"a\" password=top hunter2;",
                SASL + MODULE + " required username=\"a\" password=\"top\"hunter2\";",
                SASL + MODULE + " hunter2 username=\"a\";",
                "security.protocol=SSL ssl.key.password=hunter2",
                "ssl.key.password=hunter2\nsecurity.protocol=hunter2"
            })
    void noErrorShowsASecret(String content) throws IOException {
        assertThat(with(content).fails(Exit.FAILED, "error").err()).doesNotContainIgnoringCase("hunter2");
    }

    private Run with(String content) throws IOException {
        return Run.of("status --command-config "
                + Files.writeString(folder.resolve("client.properties"), content, UTF_8) + flags);
    }
}
