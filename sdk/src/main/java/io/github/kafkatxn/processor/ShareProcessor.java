package io.github.kafkatxn.processor;

import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Reads topics as a member of a share group (KIP-932): any number of consumers share a partition, and records have no
 * order.
 *
 * <pre>{@code
 * try (var processor = ShareProcessor.builder("localhost:9092", "workers")
 *         .on(JOBS, (job, outputs) -> outputs.send(RESULTS, job.key(), work(job.value())))
 *         .deadLetterTopic("jobs-dead")
 *         .atLeastOnce() // needed on all released brokers
 *         .build()) {
 *     StopReason reason = processor.run();
 *     if (!reason.isRequested()) {
 *         System.err.println(reason);
 *         System.exit(1);
 *     }
 * }
 * }</pre>
 *
 * <p>The processor is exactly-once on a cluster that can include acknowledgements in a transaction (KIP-1289, a draft).
 * No released broker can, but the reference cluster of this library can with {@code @WithKafka(shareVersion = 3)}. On
 * other clusters it does not start, unless {@link ProcessorBuilder#atLeastOnce()} accepts that outputs may exist twice.
 *
 * <p>With exactly-once and with at-least-once, the broker drops a record after {@code share.delivery.count.limit}
 * deliveries. Crashes and lost responses count as deliveries. If no record may ever be lost, use an
 * {@link ExactlyOnceProcessor}.
 *
 * <p>The group's configuration on the broker decides where a new group starts ({@code share.auto.offset.reset}, default
 * {@code latest}) and whether it reads records of aborted transactions ({@code share.isolation.level}, default
 * {@code read_uncommitted}). The processor logs a warning if these have their defaults.
 */
public final class ShareProcessor extends Processor {

    private ShareProcessor(Settings settings) {
        super(settings);
    }

    /**
     * Begins to build a processor.
     *
     * @param bootstrapServers host:port pairs, separated by commas
     * @param shareGroupId the share group; also the beginning of the transactional ids
     * @return a builder with the default settings
     */
    public static ProcessorBuilder<ShareProcessor> builder(String bootstrapServers, String shareGroupId) {
        return new ProcessorBuilder<>(bootstrapServers, shareGroupId, true, ShareProcessor::new);
    }

    /**
     * {@return what the processor guarantees on this cluster; empty before the check of the cluster has succeeded} Any
     * thread may call this.
     */
    public Optional<Guarantee> guarantee() {
        return check.guarantee();
    }

    /**
     * Creates a processor that has not started.
     *
     * @param settings with a {@code shareGroupId}
     * @param keyDeserializer creates deserializers for input keys
     * @param valueDeserializer creates deserializers for input values
     * @param keySerializer creates serializers for output keys
     * @param valueSerializer creates serializers for output values
     * @param transform the application's code
     * @param <KI> key type of the input
     * @param <VI> value type of the input
     * @param <KO> key type of the outputs
     * @param <VO> value type of the outputs
     * @return the processor; the caller closes it
     * @deprecated Use {@link #builder}.
     */
    @Deprecated
    public static <KI, VI, KO, VO> ShareProcessor create(
            ProcessorSettings settings,
            Supplier<? extends Deserializer<? extends KI>> keyDeserializer,
            Supplier<? extends Deserializer<? extends VI>> valueDeserializer,
            Supplier<? extends Serializer<? super KO>> keySerializer,
            Supplier<? extends Serializer<? super VO>> valueSerializer,
            ProcessorSettings.Transform<KI, VI, KO, VO> transform) {
        return settings.create(
                settings.shareGroupBuilder(),
                keyDeserializer,
                valueDeserializer,
                keySerializer,
                valueSerializer,
                transform);
    }
}
