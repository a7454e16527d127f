package io.github.kafkatxn.cluster.internal.metadata;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The configuration of the nodes. The names are those of broker properties, and most defaults, too. Some defaults make
 * tests faster, for example 5 instead of 50 partitions for internal topics.
 */
public final class NodeSettings {
    /** The only authorizer that the cluster implements. */
    public static final String STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /** The prefix of properties that contain the password of a user, as in the JAAS options of a broker. */
    public static final String USER_PREFIX = "user_";

    /** The user name with which nodes log in to each other. */
    public static final String NODE_USER = "reference-cluster";

    /** Clients can read this property, but tests cannot set it, because migration is not supported. */
    private static final String MIGRATION_POLICY = "group.consumer.migration.policy";

    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("auto.create.topics.enable", "true"),
            Map.entry("authorizer.class.name", ""),
            Map.entry("super.users", ""),
            Map.entry("allow.everyone.if.no.acl.found", "false"),
            Map.entry("num.partitions", "1"),
            Map.entry("default.replication.factor", "1"),
            Map.entry("message.max.bytes", "1048588"),
            Map.entry("log.message.timestamp.type", "CreateTime"),
            Map.entry("log.message.timestamp.before.max.ms", "9223372036854775807"),
            Map.entry("log.message.timestamp.after.max.ms", "3600000"),
            Map.entry("log.cleanup.policy", "delete"),
            Map.entry("min.insync.replicas", "1"),
            Map.entry("offset.metadata.max.bytes", "4096"),
            Map.entry("offsets.topic.num.partitions", "5"),
            Map.entry("transaction.state.log.num.partitions", "5"),
            Map.entry("share.coordinator.state.topic.num.partitions", "5"),
            Map.entry("transaction.max.timeout.ms", "900000"),
            Map.entry("transaction.abort.timed.out.transaction.cleanup.interval.ms", "100"),
            Map.entry("transaction.partition.verification.enable", "true"),
            Map.entry("transactional.id.expiration.ms", "604800000"),
            Map.entry("producer.id.expiration.ms", "86400000"),
            Map.entry("producer.id.expiration.check.interval.ms", "600000"),
            Map.entry("add.partitions.to.txn.retry.backoff.ms", "20"),
            Map.entry("add.partitions.to.txn.retry.backoff.max.ms", "100"),
            Map.entry("group.initial.rebalance.delay.ms", "0"),
            Map.entry("group.min.session.timeout.ms", "100"),
            Map.entry("group.max.session.timeout.ms", "1800000"),
            Map.entry("group.max.size", "2147483647"),
            Map.entry("group.consumer.heartbeat.interval.ms", "100"),
            Map.entry("group.consumer.session.timeout.ms", "45000"),
            Map.entry("group.consumer.max.size", "2147483647"),
            Map.entry(MIGRATION_POLICY, "disabled"),
            Map.entry("group.share.heartbeat.interval.ms", "100"),
            Map.entry("group.share.session.timeout.ms", "45000"),
            Map.entry("group.share.max.size", "200"),
            Map.entry("group.share.max.share.sessions", "2000"),
            Map.entry("group.share.record.lock.duration.ms", "30000"),
            Map.entry("group.share.delivery.count.limit", "5"),
            Map.entry("group.share.partition.max.record.locks", "2000"),
            Map.entry("max.incremental.fetch.session.cache.slots", "1000"),
            Map.entry("fetch.max.bytes", "57671680"),
            Map.entry("request.timeout.ms", "30000"),
            Map.entry("socket.request.max.bytes", "104857600"));

    private final Map<String, String> values;

    /**
     * Creates settings.
     *
     * @param set the properties that differ from the defaults
     */
    public NodeSettings(Map<String, String> set) {
        values = new TreeMap<>(DEFAULTS);
        values.putAll(set);
    }

    /**
     * Throws an {@link IllegalArgumentException} if a property would have no effect or the value is invalid.
     *
     * @param name the name of the property
     * @param value the value
     */
    public static void requireSettable(String name, String value) {
        Set<String> settable = new TreeSet<>(DEFAULTS.keySet());
        settable.remove(MIGRATION_POLICY);
        String defaultValue = DEFAULTS.get(name);
        if (defaultValue == null || !settable.contains(name)) {
            throw new IllegalArgumentException(
                    "node property \"" + name + "\" has no effect in this cluster; supported properties: " + settable);
        }
        if (defaultValue.equals("true") || defaultValue.equals("false")) {
            requireOneOf(name, value, "true", "false");
        } else if (name.equals("log.message.timestamp.type")) {
            requireOneOf(name, value, "CreateTime", "LogAppendTime");
        } else if (name.equals("authorizer.class.name") && !value.isEmpty()) {
            requireOneOf(name, value, STANDARD_AUTHORIZER);
        } else if (name.equals("log.cleanup.policy")) {
            requireOneOf(name, value, "compact", "delete", "compact,delete", "delete,compact");
        } else if (!defaultValue.isEmpty() && Character.isDigit(defaultValue.charAt(0))) {
            int min = name.matches(".*(partitions|max\\.size|factor|replicas|(cleanup|check)\\.interval\\.ms)") ? 1 : 0;
            long max = name.startsWith("log.message.timestamp.") ? Long.MAX_VALUE : Integer.MAX_VALUE;
            if (name.endsWith("partitions")) {
                max = 9_999;
            }
            long number = parse(name, value);
            if (number < min || number > max) {
                throw new IllegalArgumentException(name + " is " + value + ": it must be from " + min + " to " + max);
            }
        }
    }

    private static void requireOneOf(String name, String value, String... allowed) {
        if (!List.of(allowed).contains(value)) {
            throw new IllegalArgumentException(
                    name + " is \"" + value + "\": it must be " + String.join(" or ", allowed));
        }
    }

    /**
     * Returns the value of a numeric property.
     *
     * @param name the name
     * @return the value
     */
    public long number(String name) {
        return parse(name, text(name));
    }

    private static long parse(String name, String value) {
        try {
            return Long.parseLong(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(name + " is \"" + value + "\", but must be an integer", e);
        }
    }

    /**
     * Returns the value of a boolean property.
     *
     * @param name the name
     * @return the value
     */
    public boolean flag(String name) {
        return Boolean.parseBoolean(text(name));
    }

    /**
     * Returns the value of a property as text.
     *
     * @param name the name
     * @return the value
     */
    public String text(String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("unknown property " + name + "; known properties: " + values.keySet());
        }
        return value;
    }

    /**
     * Whether a property has its default value.
     *
     * @param name the name
     * @return whether it has the default value
     */
    public boolean isDefault(String name) {
        return text(name).equals(DEFAULTS.get(name));
    }

    /** {@return the passwords by user name; if there are none, clients need not log in} */
    public Map<String, String> passwords() {
        Map<String, String> passwords = new TreeMap<>();
        values.forEach((name, value) -> {
            if (name.startsWith(USER_PREFIX)) {
                passwords.put(name.substring(USER_PREFIX.length()), value);
            }
        });
        return passwords;
    }

    /** {@return all properties by name} */
    public Map<String, String> all() {
        return values;
    }
}
