package io.github.kafkatxn.internal.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The properties of a new client, after the entries of a config provider have changed. Each entry is a file. */
class ClientSettingsTest {
    private static final String JAAS = "sasl.jaas.config";
    private static final String CLIENT_ID = "sasl.oauthbearer.client.credentials.client.id";
    private static final String CLIENT_SECRET = "sasl.oauthbearer.client.credentials.client.secret";
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({"${secret}, old", "password=${secret};, password=old;", "${user}:${secret}, app:old"})
    void aMissingEntryKeepsItsLastValueUntilItReturns(String text, String expected) throws IOException {
        write("user", "app");
        write("secret", "first");
        ClientSettings settings = ClientSettings.of(properties(Map.of(JAAS, text)));
        write("secret", "old");
        assertThat(settings.forNewClient()).containsEntry(JAAS, expected);

        delete("secret");
        assertThat(settings.forNewClient()).containsEntry(JAAS, expected);
        assertThat(settings.forNewClient()).containsEntry(JAAS, expected).doesNotContainKey("config.providers");

        write("secret", "new");
        assertThat(settings.forNewClient()).containsEntry(JAAS, expected.replace("old", "new"));
    }

    @Test
    void aRenewalArrivesWhileAnotherEntryIsMissingAndTheWarningNamesOnlyThatProperty() throws IOException {
        write("secret", "old");
        write("store", "hunter2");
        ClientSettings settings =
                ClientSettings.of(properties(Map.of(JAAS, "${secret}", "ssl.truststore.password", "${store}")));
        write("secret", "new");
        delete("store");

        PrintStream before = System.err;
        var log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            assertThat(settings.forNewClient())
                    .containsEntry(JAAS, "new")
                    .containsEntry("ssl.truststore.password", "hunter2");
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(UTF_8)).contains("ssl.truststore.password").doesNotContain(JAAS, "hunter2");
    }

    @Test
    void aRenewalArrivesWhileAnotherEntryOfTheSamePropertyIsMissing() throws IOException {
        write("secret", "old");
        write("note", "unused");
        ClientSettings settings = ClientSettings.of(properties(Map.of(JAAS, "password=${secret} note=${note}")));
        write("secret", "new");
        delete("note");

        assertThat(settings.forNewClient()).containsEntry(JAAS, "password=new note=unused");
    }

    @Test
    void aPasswordMayLookLikeAVariable() throws IOException {
        write("secret", "old");
        ClientSettings settings = ClientSettings.of(properties(Map.of(JAAS, "${secret}")));
        write("secret", "${not:a:variable}");

        assertThat(settings.forNewClient()).containsEntry(JAAS, "${not:a:variable}");
    }

    @Test
    void aRenewalArrivesBesideAVariableThatHasNeverHadAValue() throws IOException {
        write("secret", "old");
        ClientSettings settings = ClientSettings.of(properties(Map.of(JAAS, "${secret} ${never}")));
        write("secret", "new");

        assertThat(settings.forNewClient().get(JAAS)).asString().startsWith("new ");
    }

    /** A file is empty for a moment while a program writes it again. */
    @ParameterizedTest
    @CsvSource({
        JAAS + ", ${secret}, old",
        JAAS + ", required password=${secret};, required password=old;",
        "ssl.keystore.key, ${secret}, old",
        CLIENT_SECRET + ", ${secret}, old"
    })
    void anEmptyLoginOrKeyKeepsItsLastValue(String name, String text, String expected) throws IOException {
        write("secret", "old");
        ClientSettings settings = ClientSettings.of(properties(Map.of(name, text)));

        for (String blank : new String[] {"", "\n"}) {
            write("secret", blank);
            assertThat(settings.forNewClient()).containsEntry(name, expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ssl.key.password", "sasl.oauthbearer.assertion.private.key.passphrase"})
    void aNewKeyMayHaveAnEmptyPassword(String name) throws IOException {
        write("key", "old");
        write("secret", "old");
        ClientSettings settings =
                ClientSettings.of(properties(Map.of("ssl.keystore.key", "${key}", name, "${secret}")));
        write("key", "new");
        write("secret", "");

        assertThat(settings.forNewClient())
                .containsEntry("ssl.keystore.key", "new")
                .containsEntry(name, "");
    }

    @Test
    void aRenewedLoginMayHaveAnEmptyOption() throws IOException {
        write("scope", "all");
        write("secret", "old");
        ClientSettings settings = ClientSettings.of(properties(Map.of(JAAS, "scope=${scope} secret=${secret}")));
        write("scope", "");
        write("secret", "new");

        assertThat(settings.forNewClient()).containsEntry(JAAS, "scope= secret=new");
    }

    @Test
    void forOneCallAnyPropertyKeepsAMissingValueButMayBecomeEmpty() throws IOException {
        write("user", "app");
        write("rack", "first");
        Map<String, Object> given = properties(Map.of("shop.user", "${user}", "client.rack", "${rack}"));
        LastValues last = new LastValues();
        assertThat(ClientSettings.forOneCall(given, last).values()).containsEntry("client.rack", "first");
        delete("user");
        write("rack", "");

        assertThat(ClientSettings.forOneCall(given, last).values())
                .containsEntry("shop.user", "app")
                .containsEntry("client.rack", "");
    }

    @Test
    void theIdOfTheKafkaClientKeepsItsFirstValue() throws IOException {
        write("id", "old");
        ClientSettings settings = ClientSettings.of(properties(Map.of("client.id", "${id}", CLIENT_ID, "${id}")));
        write("id", "new");

        assertThat(settings.forNewClient()).containsEntry("client.id", "old").containsEntry(CLIENT_ID, "new");
    }

    /** The token service never returns a token, so the client does not connect to its bootstrap address. */
    @ParameterizedTest
    @CsvSource({"401, STOP", "503, RETRY_CALL"})
    void anOAuthClientIdIsRenewedWithItsSecret(int status, Action action) throws IOException {
        Set<String> logins = ConcurrentHashMap.newKeySet();
        HttpServer service = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
        service.createContext("/", exchange -> {
            try (exchange) {
                exchange.getRequestBody().readAllBytes();
                String login = exchange.getRequestHeaders().getFirst("Authorization");
                logins.add(new String(Base64.getDecoder().decode(login.substring("Basic ".length())), UTF_8));
                exchange.sendResponseHeaders(status, -1);
            }
        });
        String address = "localhost:" + service.getAddress().getPort();
        String url = "http://" + address + "/token";
        Map<String, Object> given = properties(Map.of(CLIENT_ID, "${id}", CLIENT_SECRET, "${secret}"));
        given.put("bootstrap.servers", address);
        given.put("security.protocol", "SASL_PLAINTEXT");
        given.put("sasl.mechanism", "OAUTHBEARER");
        given.put("sasl.oauthbearer.token.endpoint.url", url);
        given.put("sasl.login.retry.backoff.max.ms", 200);
        given.put("sasl.login.callback.handler.class", OAuthBearerLoginCallbackHandler.class);
        given.put(JAAS, OAuthBearerLoginModule.class.getName() + " required;");
        write("id", "old-id");
        write("secret", "old-secret");
        ClientSettings settings = ClientSettings.of(given);
        write("id", "new-id");
        write("secret", "new-secret");

        service.start();
        System.setProperty(ALLOWED_URLS, url);
        try {
            assertThatThrownBy(() -> ClientFactory.admin(settings).close())
                    .extracting(thrown -> ErrorClassifier.classify(Operation.INIT, thrown, Condition.NEW)
                            .action())
                    .isEqualTo(action);
        } finally {
            System.clearProperty(ALLOWED_URLS);
            service.stop(0);
        }
        assertThat(logins).containsExactly("new-id:new-secret");
    }

    /** {@return properties in which each variable names a file of the folder} */
    private Map<String, Object> properties(Map<String, String> texts) {
        Map<String, Object> all = new HashMap<>();
        all.put("config.providers", "files");
        all.put("config.providers.files.class", DirectoryConfigProvider.class.getName());
        texts.forEach((name, text) -> all.put(name, text.replace("${", "${files:" + folder + ":")));
        return all;
    }

    private void write(String entry, String value) throws IOException {
        Files.writeString(folder.resolve(entry), value);
    }

    private void delete(String entry) throws IOException {
        Files.delete(folder.resolve(entry));
    }
}
