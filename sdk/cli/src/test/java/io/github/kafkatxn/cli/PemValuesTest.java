package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A PEM text in {@code --command-config} needs backslashes, which a copy from a PEM file lacks. */
class PemValuesTest {
    private static final String BEGIN = "-----BEGIN PRIVATE KEY-----";
    private static final String END = "-----END PRIVATE KEY-----";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(
            strings = {
                BEGIN + "\nhunter2\nhunter2==\n" + END,
                BEGIN + "\r\nhunter2\r\n" + END + "\r\n",
                BEGIN + "\\n\\\nhunter2\\n\nhunter2\\n\\\n" + END,
                BEGIN + "\\\nhunter2\\\n" + END,
                BEGIN + "nhunter2n" + END,
                "\n" + BEGIN + "\nhunter2\n" + END,
                // Here a line of a key has become the name of a property with a PEM value.
                BEGIN + "\nhunter2=" + BEGIN
            })
    void theRefusalNamesThePropertyAndNoPartOfItsValue(String value) throws IOException {
        Run refused = status("ssl.keystore.key=" + value).fails(Exit.FAILED, "in ssl.keystore.key.", "with \\n\\");

        assertThat(refused.err()).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ssl.keystore.certificate.chain", "ssl.truststore.certificates"})
    void certificatesAreRefusedToo(String name) throws Exception {
        status(name + "=" + pem(certificate())).fails(Exit.FAILED, "in " + name + ".");
    }

    /** The first line end is that of the refusal, and the second one is that of Kafka's documentation. */
    @ParameterizedTest
    @ValueSource(strings = {"\\n\\\n", " \\\n", "\\n", " "})
    void kafkaReadsATextThatPasses(String lineEnd) throws Exception {
        X509Certificate certificate = certificate();
        Path file = write("bootstrap.servers=unused:9092\nssl.truststore.type=PEM\nssl.truststore.certificates="
                + pem(certificate).replace("\n", lineEnd));

        try (var tls = new DefaultSslEngineFactory()) {
            tls.configure(new AdminClientConfig(ClientConfig.read(file).properties()).values());

            assertThat(tls.truststore().getCertificateAlias(certificate)).isNotNull();
        }
    }

    @Test
    void anEmptyValuePasses() throws IOException {
        assertThat(ClientConfig.read(write("ssl.keystore.key=")).properties())
                .isEqualTo(Map.of("ssl.keystore.key", ""));
    }

    private Run status(String content) throws IOException {
        try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            return Run.of("status --group payments --timeout 300ms --bootstrap-server localhost:"
                    + silent.getLocalPort() + " --command-config " + write("security.protocol=SSL\n" + content));
        }
    }

    private Path write(String content) throws IOException {
        return Files.writeString(folder.resolve("client.properties"), content);
    }

    /** {@return a certificate that the JDK trusts} */
    private static X509Certificate certificate() throws Exception {
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init((KeyStore) null);
        return ((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()[0];
    }

    private static String pem(X509Certificate certificate) throws Exception {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(certificate.getEncoded());
        return "-----BEGIN CERTIFICATE-----\n" + lines + "\n-----END CERTIFICATE-----";
    }
}
