package io.github.kafkatxn.internal.config;

import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/**
 * Checks {@code sasl.jaas.config} before a Kafka client reads it. The client's own message would quote the word at
 * which it has failed, which is often a part of the password.
 */
public final class JaasText {
    /** Completes a sentence whose subject has the properties. */
    public static final String PROBLEM =
            "has a malformed sasl.jaas.config, or one with a login module that Kafka does not allow. Its form is:"
                    + " CLASS required username=\"NAME\" password=\"PASSWORD\"; with a backslash before each quotation"
                    + " mark and each backslash of the password. In a properties file, then write each backslash twice";

    private JaasText() {}

    /** {@return whether the properties have a {@code sasl.jaas.config} that Kafka refuses} */
    public static boolean isRefused(Map<String, ?> properties) {
        Object login = properties.get(SaslConfigs.SASL_JAAS_CONFIG);
        if (login == null) {
            return false;
        }
        Password text = login instanceof Password password
                ? password
                : new Password(login.toString().trim());
        try {
            JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, text));
            return false;
        } catch (IllegalArgumentException _) {
            return true;
        }
    }

    /**
     * Throws the same type as the constructor of a client, so a running service outlasts a half-written file with a
     * renewed password. A client without SASL ignores the text, and so does this method.
     */
    static void check(Map<String, ?> client) {
        String protocol = String.valueOf(client.get(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG));
        if (protocol.trim().toUpperCase(Locale.ROOT).startsWith("SASL_") && isRefused(client)) {
            throw new KafkaException("The client " + PROBLEM);
        }
    }
}
