package io.github.kafkatxn.loop;

import static io.github.kafkatxn.loop.internal.PartitionPosition.partitionsOf;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.GroupQueries.Stability;
import io.github.kafkatxn.internal.admin.RepeatedQuestion;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.loop.internal.PartitionPosition;
import io.github.kafkatxn.loop.internal.PartitionPosition.Stage;
import io.github.kafkatxn.loop.internal.Positions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the new partitions whose offsets are in an open transaction, for example of a member that has died. A consumer
 * fetches the offsets of all new partitions together, and takes none while one is unstable.
 *
 * <p>The admin client answers for each partition, but it may have asked a former coordinator. So its answer decides
 * only when a consumer fetches an offset, and never where a partition starts.
 */
final class UnstableOffsets<K, V> {
    /** After an ordinary rebalance, the consumer has all offsets before the first question. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final LoopParts<?, ?> parts;
    private final Positions<K, V> positions;
    private final RepeatedQuestion<Stability> question;

    UnstableOffsets(LoopParts<?, ?> parts, Positions<K, V> positions) {
        this.parts = parts;
        this.positions = positions;
        this.question = new RepeatedQuestion<>(deadline -> ask(waiting(), deadline));
    }

    /** Sets unstable partitions aside, and returns those whose transaction has ended since. Does not wait. */
    List<PartitionPosition<K, V>> poll() {
        if (waiting().isEmpty()) {
            question.restart();
            return List.of();
        }
        Optional<Stability> answer = question.poll(INTERVAL).flatMap(Answer::value);
        if (answer.isEmpty()) {
            return List.of();
        }
        setAside(positions.in(Stage.FETCHING), answer.get());
        return among(positions.in(Stage.UNSTABLE), answer.get().stable());
    }

    /** Sets the unstable ones of these partitions aside. Waits for the brokers. */
    void checkNow(List<PartitionPosition<K, V>> fetching) {
        if (!fetching.isEmpty()) {
            ask(fetching, Deadline.in(RepeatedQuestion.CALL_TIMEOUT))
                    .value()
                    .ifPresent(answer -> setAside(fetching, answer));
        }
    }

    private List<PartitionPosition<K, V>> waiting() {
        return positions.where(position -> position.is(Stage.FETCHING) || position.is(Stage.UNSTABLE));
    }

    private Answer<Stability> ask(List<PartitionPosition<K, V>> asked, Deadline deadline) {
        return parts.admin.groups().stability(parts.input.groupId(), partitionsOf(asked), deadline);
    }

    private void setAside(List<PartitionPosition<K, V>> fetching, Stability answer) {
        List<PartitionPosition<K, V>> unstable = among(fetching, answer.unstable());
        if (!unstable.isEmpty()) {
            unstable.forEach(positions::unstable);
            parts.reports.info("an open transaction contains the offsets of " + partitionsOf(unstable)
                    + "; these partitions wait until it ends or times out. The other partitions continue");
        }
    }

    private List<PartitionPosition<K, V>> among(List<PartitionPosition<K, V>> some, Set<TopicPartition> partitions) {
        return some.stream()
                .filter(position -> partitions.contains(position.partition))
                .toList();
    }
}
