package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.internal.client.ClientVersion;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.PropertyChecks;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerConfig;

/** The checked properties of a share consumer. */
public record ShareConsumerSettings(String groupId, ClientSettings client, boolean acceptsGroupDefaults) {
    /** The {@code acceptGroupDefaults()} of a consumer, which has no builder. */
    public static final String ACCEPT_GROUP_DEFAULTS = "kafkatxn.accept.group.defaults";

    private static final String EXPLICIT = "explicit";

    public static ShareConsumerSettings of(Map<String, ?> properties) {
        ClientVersion.checkForShareGroups();
        Map<String, Object> all = new HashMap<>(properties);
        Object accept = Objects.requireNonNullElse(all.remove(ACCEPT_GROUP_DEFAULTS), false);
        PropertyChecks.warnOfMisspeltNames(all);
        ClientSettings given = ClientSettings.of(all);
        Object group = given.values().get(ConsumerConfig.GROUP_ID_CONFIG);
        if (group == null || group.toString().isBlank()) {
            throw new IllegalArgumentException(
                    ConsumerConfig.GROUP_ID_CONFIG + " is missing. Set it to the id of the share group");
        }
        Object mode = all.get(ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG);
        if (mode != null && !mode.toString().equals(EXPLICIT)) {
            throw new IllegalArgumentException(ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG + "=" + mode
                    + " is not allowed, set it to " + EXPLICIT
                    + ". Otherwise the next poll accepts records whose transaction is not committed");
        }
        // KafkaShareConsumer trims the id too.
        return new ShareConsumerSettings(
                group.toString().trim(),
                given.edited(values -> values.put(ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG, EXPLICIT)),
                Boolean.parseBoolean(accept.toString().trim()));
    }
}
