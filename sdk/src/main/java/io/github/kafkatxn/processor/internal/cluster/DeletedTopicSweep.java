package io.github.kafkatxn.processor.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.processor.internal.rules.DeletedTopics;
import io.github.kafkatxn.processor.internal.settings.InputTopics;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Removes the state of deleted input and output topics from all parts of a processor with a pattern, whose topics come
 * and go. All lanes share it. Thread-safe.
 */
public final class DeletedTopicSweep {
    @GuardedBy("this")
    private final DeletedTopics topics = new DeletedTopics();

    private final List<Consumer<String>> parts = new CopyOnWriteArrayList<>();
    private final AtomicBoolean asking = new AtomicBoolean();
    private final InputTopics inputs;
    private final Supplier<Answer<Set<String>>> allTopics;

    DeletedTopicSweep(InputTopics inputs, Supplier<Answer<Set<String>>> allTopics) {
        this.inputs = inputs;
        this.allTopics = allTopics;
    }

    /** Adds a part that keeps state for each topic. The thread of the admin client calls it, so it must not block. */
    public void onForget(Consumer<String> part) {
        parts.add(part);
    }

    /** Each new or deleted input topic causes a rebalance. Does not wait for the response. */
    @SuppressWarnings("FutureReturnValueIgnored") // After a failure, the next rebalance asks again.
    public void afterRebalance(Set<String> assigned) {
        if (!inputs.hasPatterns()) {
            return;
        }
        synchronized (this) {
            topics.seen(assigned);
        }
        if (asking.compareAndSet(false, true)) {
            allTopics.get().future().thenAccept(this::sweep).whenComplete((_, _) -> asking.set(false));
        }
    }

    private void sweep(Set<String> all) {
        List<String> forgotten;
        synchronized (this) {
            forgotten = topics.listed(all);
        }
        forgotten.stream()
                .filter(topic -> !inputs.subscription().contains(topic))
                .forEach(topic -> parts.forEach(part -> part.accept(topic)));
    }
}
