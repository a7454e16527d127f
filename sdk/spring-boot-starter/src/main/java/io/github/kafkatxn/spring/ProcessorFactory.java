package io.github.kafkatxn.spring;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ShareProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.CommonClientConfigs;

/**
 * Builds processors. Each source overrides the one before: {@code spring.kafka.*}, definition, properties, customizers.
 */
final class ProcessorFactory {
    /** The maximum of {@link ProcessorBuilder#shutdownTimeout}. */
    private static final Duration LONGEST_PHASE = Duration.ofDays(100_000);

    private final ClientProperties clients;
    private final GroupIds groupIds;
    private final Instrumentation instrumentation;
    private final List<ProcessorCustomizer> customizers;
    private final Duration shutdownPhase;

    ProcessorFactory(
            ClientProperties clients,
            GroupIds groupIds,
            Instrumentation instrumentation,
            List<ProcessorCustomizer> customizers,
            Duration shutdownPhase) {
        this.clients = clients;
        this.groupIds = groupIds;
        this.instrumentation = instrumentation;
        this.customizers = customizers;
        this.shutdownPhase = shutdownPhase;
    }

    GroupIds groupIds() {
        return groupIds;
    }

    Processor build(
            String name, ProcessorDefinition definition, ProcessorProperties properties, ProcessorListener listener) {
        return KafkaTxnProperties.withPrefixInErrors("kafka-txn.processors." + name, () -> {
            ProcessorBuilder<?> builder = connectedBuilder(name, properties)
                    .shutdownTimeout(shutdownTimeout(properties))
                    .formerGroups(group -> properties.formerGroups().contains(group)
                            || (groupIds.looksFormer(group, name)
                                    && !properties.otherGroups().contains(group)))
                    .otherGroups(group -> groupIds.isCurrent(group)
                            || properties.otherGroups().contains(group))
                    .listener(listener);
            instrumentation.addTo(name, builder);
            definition.define(builder);
            properties.applyTo(builder);
            customizers.forEach(customizer -> customizer.customize(name, builder));
            return builder.build();
        });
    }

    private ProcessorBuilder<?> connectedBuilder(String name, ProcessorProperties properties) {
        Map<String, Object> consumer = clients.consumer(name, properties.shareGroup());
        String servers = String.valueOf(consumer.get(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG));
        String groupId = Objects.requireNonNull(properties.groupId());
        ProcessorBuilder<?> builder = properties.shareGroup()
                ? ShareProcessor.builder(servers, groupId)
                : ExactlyOnceProcessor.builder(servers, groupId);
        String own = "kafka-txn.processors." + name + ".client-properties";
        ClientProperties.withoutJsonSettings(consumer, Set.of(), own).forEach(builder::consumerProperty);
        ClientProperties.withoutJsonSettings(clients.producer(name), Set.of(), own)
                .forEach(builder::producerProperty);
        return builder;
    }

    /** After the shutdown phase, Spring closes the beans that a transform may still use. */
    private Duration shutdownTimeout(ProcessorProperties properties) {
        Duration given = properties.shutdownTimeout();
        if (given == null) {
            Duration phase = shutdownPhase.compareTo(LONGEST_PHASE) < 0 ? shutdownPhase : LONGEST_PHASE;
            return Duration.ofMillis(Math.max(1, phase.toMillis() * 4 / 5));
        }
        if (given.compareTo(shutdownPhase) > 0) {
            throw new IllegalArgumentException("shutdown-timeout=" + given
                    + " must be at most spring.lifecycle.timeout-per-shutdown-phase=" + shutdownPhase);
        }
        return given;
    }
}
