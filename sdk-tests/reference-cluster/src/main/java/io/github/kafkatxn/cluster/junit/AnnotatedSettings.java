package io.github.kafkatxn.cluster.junit;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.fault.ApiKey;
import java.util.Arrays;

/** Converts {@link WithKafka} to {@link ClusterSettings}. */
final class AnnotatedSettings {
    private AnnotatedSettings() {}

    static ClusterSettings of(WithKafka annotation) {
        ClusterSettings.Builder settings = ClusterSettings.builder()
                .nodes(annotation.nodes())
                .transactionVersion(annotation.transactionVersion())
                .shareVersion(annotation.shareVersion());
        for (String property : annotation.properties()) {
            int equals = indexOf(property, '=', "name=value");
            settings.nodeProperty(
                    property.substring(0, equals).strip(),
                    property.substring(equals + 1).strip());
        }
        for (String cap : annotation.maxVersions()) {
            int colon = indexOf(cap, ':', "KEY:version");
            settings.maxVersion(
                    key(cap.substring(0, colon).strip()),
                    version(cap.substring(colon + 1).strip(), cap));
        }
        if (annotation.manualClock()) {
            settings.clock(new ManualClock());
        }
        return settings.build();
    }

    private static int indexOf(String text, char separator, String format) {
        int at = text.indexOf(separator);
        if (at < 1) {
            throw new IllegalArgumentException("@WithKafka: \"" + text + "\" does not have the format " + format);
        }
        return at;
    }

    private static ApiKey key(String name) {
        return Arrays.stream(ApiKey.values())
                .filter(key -> key.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "@WithKafka: API key " + name + " does not exist; use a name from ApiKey, such as END_TXN"));
    }

    private static int version(String number, String cap) {
        try {
            return Integer.parseInt(number);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("@WithKafka: \"" + cap + "\" does not have the format KEY:version", e);
        }
    }
}
