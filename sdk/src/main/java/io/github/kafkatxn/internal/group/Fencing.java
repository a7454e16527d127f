package io.github.kafkatxn.internal.group;

import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.FencingCounter;
import java.time.Duration;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;

/** Decides whether another client has taken the transactional id or the {@code group.instance.id} of a member. */
public final class Fencing {
    /**
     * With the consumer protocol, the group removes a crashed member with the same group.instance.id within this time.
     * The default of group.consumer.max.session.timeout.ms is 60 s.
     */
    private static final Duration LONGEST_SESSION = Duration.ofSeconds(90);

    private Fencing() {}

    /**
     * {@return whether a coordinator checks the offsets that come with this metadata} It accepts those of a consumer
     * outside the group.
     */
    public static boolean isMember(ConsumerGroupMetadata metadata) {
        return metadata.generationId() >= 0 && !metadata.memberId().isEmpty();
    }

    /**
     * {@return whether a transaction has failed because another producer has taken its id}
     *
     * @param failure the exception of a failed abort is suppressed in it
     * @param expired whether the transaction timeout has passed, which causes the same errors
     */
    public static boolean ofProducer(Throwable failure, boolean expired) {
        return !expired
                && Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
                        .flatMap(Causes::of)
                        .anyMatch(cause -> cause instanceof ProducerFencedException
                                || cause instanceof InvalidProducerEpochException);
    }

    /**
     * {@return whether a failed poll shows another running member with the same {@code group.instance.id}} The old
     * session of a restarted member causes the same errors for a while.
     *
     * @param fencings counts for this id
     * @param failingSince the first failed poll since the consumer was last a member
     */
    public static boolean isDuplicateInstance(
            KafkaException failure, FencingCounter fencings, long failingSince, Duration giveUpAfter, long now) {
        if (failure instanceof UnreleasedInstanceIdException) {
            return now - failingSince > Math.min(LONGEST_SESSION.toNanos(), giveUpAfter.toNanos());
        }
        return failure instanceof FencedInstanceIdException && fencings.isTooOften(now);
    }
}
