package io.github.kafkatxn.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;

/**
 * The value that a relay writes to {@code owner_id}, which has room for 36 characters. It begins with 20 random
 * hexadecimal digits. Once the relay knows its cluster, {@code /1/} and the {@link #digest} of the cluster id follow;
 * the 1 is the version of this format. Any other value, such as the UUID of an older relay, names no cluster.
 */
record OwnerId(String random) {
    private static final String VERSION = "/1/";

    static OwnerId create() {
        return new OwnerId(hex(UUID.randomUUID()).substring(0, 20));
    }

    String value(Optional<String> clusterId) {
        return random + clusterId.map(id -> VERSION + digest(id)).orElse("");
    }

    /** {@return a pattern for LIKE that matches each value of this relay} */
    String pattern() {
        return random + "%";
    }

    boolean wrote(String value) {
        return value.startsWith(random);
    }

    /** {@return the digest of the cluster that a value names} */
    static Optional<String> clusterOf(String value) {
        int at = value.indexOf(VERSION);
        return at < 0 ? Optional.empty() : Optional.of(value.substring(at + VERSION.length()));
    }

    /** {@return the first 12 hexadecimal digits of the MD5 hash} A cluster id can have any length. */
    static String digest(String clusterId) {
        return hex(UUID.nameUUIDFromBytes(clusterId.getBytes(UTF_8))).substring(0, 12);
    }

    private static String hex(UUID id) {
        return id.toString().replace("-", "");
    }
}
