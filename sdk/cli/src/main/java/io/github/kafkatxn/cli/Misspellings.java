package io.github.kafkatxn.cli;

import io.github.kafkatxn.internal.config.PropertyChecks;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import javax.security.sasl.Sasl;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.SaslConfigs;

/** Finds the mistakes in {@code --command-config} that a Kafka client shows only as a timeout. */
final class Misspellings {
    private static final List<String> MECHANISMS =
            List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI");

    private final Map<String, Object> properties;
    private final SortedMap<String, String> intendedNames = new TreeMap<>();

    Misspellings(Map<String, Object> properties) {
        this.properties = properties;
        for (String name : properties.keySet()) {
            PropertyChecks.intendedName(name)
                    .filter(intended -> !properties.containsKey(intended))
                    .ifPresent(intended -> intendedNames.put(name, intended));
        }
    }

    /** Refuses a mechanism that cannot work. A misspelt name is only a hint, because the connection may not need it. */
    void check(Terminal terminal) {
        mechanism().ifPresent(given -> {
            for (String known : MECHANISMS) {
                if (!known.equals(given) && letters(known).equals(letters(given))) {
                    throw new Failure(Exit.FAILED, "--command-config has sasl.mechanism=" + given + ". Write " + known);
                }
            }
        });
        intendedNames.keySet().forEach(name -> terminal.note("hint: " + describe(name)));
    }

    /**
     * {@return the mistake that explains a failed connection} Call it only after the attempt, because a login module
     * registers its mechanism when the client loads it.
     */
    Optional<String> causeOfTimeout() {
        return intendedNames.entrySet().stream()
                .filter(each -> each.getValue().matches("(security|sasl|ssl)\\..*"))
                .map(each -> describe(each.getKey()))
                .findFirst()
                .or(() -> mechanism().filter(given -> !isRegistered(given)).map(Misspellings::describeMechanism));
    }

    private String describe(String name) {
        return "Kafka ignores the property '" + name + "' in --command-config. Did you mean '" + intendedNames.get(name)
                + "'?";
    }

    /** A longer value may be two joined lines, with a password. */
    private static String describeMechanism(String given) {
        return "The login module does not offer sasl.mechanism" + (given.matches("[\\w-]{1,20}") ? "=" + given : "")
                + ". Check it and sasl.jaas.config in --command-config. Kafka's own mechanisms are "
                + String.join(", ", MECHANISMS);
    }

    private Optional<String> mechanism() {
        String protocol = String.valueOf(properties.get(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG));
        return Optional.ofNullable(properties.get(SaslConfigs.SASL_MECHANISM))
                .filter(_ -> letters(protocol).startsWith("SASL"))
                .map(Object::toString);
    }

    private static boolean isRegistered(String mechanism) {
        return Collections.list(Sasl.getSaslClientFactories()).stream()
                .anyMatch(
                        factory -> List.of(factory.getMechanismNames(Map.of())).contains(mechanism));
    }

    private static String letters(String text) {
        return text.toUpperCase(Locale.ROOT).replaceAll("[-_ \"']", "");
    }
}
