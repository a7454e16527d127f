package io.github.kafkatxn.apache;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Writes the properties file of a node. Settings of the test override {@link TestDefaults}; nothing overrides ids,
 * ports and folders.
 */
final class ServerProperties {
    private static final String CLIENT = "CLIENT";
    private static final String CONTROLLER = "CONTROLLER";
    private static final String RELAYED = "RELAYED";

    /** Properties that a test cannot set. */
    static final Set<String> RESERVED = new TreeSet<>(Set.of(
            "advertised.listeners",
            "controller.listener.names",
            "controller.quorum.bootstrap.servers",
            "controller.quorum.voters",
            "inter.broker.listener.name",
            "listeners",
            "log.dir",
            "log.dirs",
            "metadata.log.dir",
            "node.id",
            "process.roles"));

    private ServerProperties() {}

    static void write(Path file, Path data, ApacheKafkaSettings settings, NodeAddress node, NodeAddress controller) {
        Map<String, String> properties = new TreeMap<>(TestDefaults.of(settings.brokers()));
        properties.put(
                "listener.security.protocol.map",
                CLIENT + ":PLAINTEXT," + CONTROLLER + ":PLAINTEXT," + RELAYED + ":PLAINTEXT");
        if (settings.authorization()) {
            properties.putAll(new SaslUsers(settings.users()).brokerProperties(CLIENT, CONTROLLER));
        }
        properties.putAll(settings.brokerProperties());
        properties.putAll(nodeProperties(data, node, controller));
        if (node.isBroker()) {
            properties.put(
                    "inter.broker.listener.name", settings.zoneRoundTrip().isZero() ? CLIENT : RELAYED);
        }
        Properties stored = new Properties();
        stored.putAll(properties);
        try (Writer writer = Files.newBufferedWriter(file)) {
            stored.store(writer, null);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    private static Map<String, String> nodeProperties(Path data, NodeAddress node, NodeAddress controller) {
        List<String> roles = new ArrayList<>();
        List<String> listeners = new ArrayList<>();
        Map<String, String> properties = new TreeMap<>();
        if (node.isBroker()) {
            roles.add("broker");
            List<String> advertised = new ArrayList<>(List.of(CLIENT + "://" + node.client()));
            listeners.addAll(advertised);
            if (node.isRelayed()) {
                listeners.add(RELAYED + "://" + node.relayed());
                advertised.add(RELAYED + "://" + node.relay());
            }
            properties.put("advertised.listeners", String.join(",", advertised));
        }
        if (node.isController()) {
            roles.add("controller");
            listeners.add(CONTROLLER + "://" + node.controller());
        }
        properties.put("process.roles", String.join(",", roles));
        properties.put("listeners", String.join(",", listeners));
        properties.put("controller.listener.names", CONTROLLER);
        properties.put("controller.quorum.voters", controller.id() + "@" + controller.controller());
        properties.put("node.id", Integer.toString(node.id()));
        properties.put("log.dirs", data.toString());
        return properties;
    }
}
