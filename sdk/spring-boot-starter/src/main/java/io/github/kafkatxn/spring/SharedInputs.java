package io.github.kafkatxn.spring;

import io.github.kafkatxn.processor.internal.settings.InputTopics;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Refuses two processors that read one topic in one group. The group divides the records, so each transform would miss
 * the part of the other one. Some applications want that, or never run both: those that give a processor an
 * {@code instance}, start one of them by hand, or connect them to different clusters.
 */
final class SharedInputs {
    private SharedInputs() {}

    /** Call it before any processor starts. It builds only the processors that have the same group. */
    static void refuse(Map<String, ManagedProcessor> processors) {
        Map<String, List<String>> groups = new LinkedHashMap<>();
        processors.forEach((name, processor) -> {
            ProcessorProperties properties = processor.properties();
            if (properties.autoStartup()) {
                groups.computeIfAbsent(
                                Objects.requireNonNull(properties.groupId()).trim(), _ -> new ArrayList<>())
                        .add(name);
            }
        });
        for (List<String> members : groups.values()) {
            if (members.size() > 1) {
                Map<String, Settings> earlier = new LinkedHashMap<>();
                for (String name : members) {
                    Settings settings =
                            Objects.requireNonNull(processors.get(name)).settings();
                    earlier.forEach((other, ofOther) -> refuse(other, ofOther, name, settings));
                    earlier.put(name, settings);
                }
            }
        }
    }

    private static void refuse(String first, Settings ofFirst, String second, Settings ofSecond) {
        if (ofFirst.named || ofSecond.named || Collections.disjoint(servers(ofFirst), servers(ofSecond))) {
            return;
        }
        commonInput(ofFirst.inputs, ofSecond.inputs).ifPresent(input -> {
            throw new IllegalArgumentException("the processors " + first + " and " + second + " both read " + input
                    + " in the group " + ofFirst.groupId + ", so each would receive only a part of the records. Give"
                    + " one of them another group-id; that new group starts at its offset reset. If they are meant to"
                    + " share the records, give each its own value of the property instance");
        });
    }

    private static List<?> servers(Settings settings) {
        String name = CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG;
        return (List<?>) ConfigDef.parseType(name, settings.consumerProperties.get(name), ConfigDef.Type.LIST);
    }

    private static Optional<String> commonInput(InputTopics first, InputTopics second) {
        return Stream.of(
                        first.named().stream().filter(second::contains),
                        second.named().stream().filter(first::contains),
                        first.patterns().stream().filter(second.patterns()::contains))
                .flatMap(inputs -> inputs)
                .sorted()
                .findFirst();
    }
}
