package io.github.kafkatxn.internal.config;

import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;

/** Says which properties of a client are credentials. */
final class Credentials {
    /**
     * The names of passwords, keys and certificates, and of the OAuth client id, which changes with its secret. Kafka's
     * {@code client.id} is no credential, because the library derives the ids of its clients from it.
     */
    static final Set<String> NAMES = AdminClientConfig.configDef().configKeys().values().stream()
            .filter(key -> key.type == ConfigDef.Type.PASSWORD
                    || key.name.equals(SaslConfigs.SASL_OAUTHBEARER_CLIENT_CREDENTIALS_CLIENT_ID))
            .map(key -> key.name)
            .collect(Collectors.toUnmodifiableSet());

    private Credentials() {}

    /** {@return whether this is a credential that is useless when empty} A key or a store may have no password. */
    static boolean needsValue(String name) {
        return NAMES.contains(name) && !name.endsWith(".password") && !name.endsWith(".passphrase");
    }
}
