package io.github.kafkatxn.contract.support;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;

/** Self-signed certificates of a broker on localhost and of an application, with one trust store for both. */
public final class Certificates implements AutoCloseable {
    public static final String PASSWORD = "store-secret";

    private final Path folder;

    public Certificates() {
        try {
            folder = Files.createTempDirectory("certificates");
            createKeyStore(file("broker"), "CN=localhost");
            createKeyStore(file("application"), "CN=application");
            createKeyStore(file("renewed"), "CN=application");
            trust("broker", "application");
        } catch (IOException | GeneralSecurityException | InterruptedException e) {
            throw new IllegalStateException("cannot create the certificates", e);
        }
    }

    /** {@return the properties of the broker, and of the test's own clients} */
    public Map<String, String> ofBroker() {
        return properties("broker");
    }

    public Map<String, String> ofApplication() {
        return properties("application");
    }

    /** Replaces the key store of the application. The trust store then has only its new certificate. */
    public void renewApplication() {
        try {
            Files.move(file("renewed"), file("application"), StandardCopyOption.ATOMIC_MOVE);
            trust("broker", "application");
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot renew the certificate", e);
        }
    }

    private Map<String, String> properties(String owner) {
        return Map.of(
                "security.protocol",
                "SSL",
                "ssl.keystore.location",
                file(owner).toString(),
                "ssl.keystore.password",
                PASSWORD,
                "ssl.truststore.location",
                file("trusted").toString(),
                "ssl.truststore.password",
                PASSWORD);
    }

    private Path file(String name) {
        return folder.resolve(name + ".p12");
    }

    /** Creates a key store with one self-signed certificate for localhost. It can also be the trust store. */
    public static void createKeyStore(Path file, String subject) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", "key", "-dname", subject));
        command.addAll(List.of("-ext", "san=dns:localhost,ip:127.0.0.1"));
        command.addAll(List.of("-keystore", file.toString(), "-storepass", PASSWORD));
        Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = Utils.utf8(keytool.getInputStream().readAllBytes());
        if (keytool.waitFor() != 0) {
            throw new IOException("keytool has failed: " + output);
        }
    }

    private void trust(String... owners) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        for (String owner : owners) {
            KeyStore keys = KeyStore.getInstance(file(owner).toFile(), PASSWORD.toCharArray());
            trusted.setCertificateEntry(owner, keys.getCertificate("key"));
        }
        try (OutputStream out = Files.newOutputStream(file("next"))) {
            trusted.store(out, PASSWORD.toCharArray());
        }
        Files.move(file("next"), file("trusted"), StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void close() throws IOException {
        Utils.delete(folder.toFile());
    }
}
