package io.github.kafkatxn.bench;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Measures the processor time of the threads that start after this object was created. The JIT compilers and the
 * collector do not count.
 */
final class ClientCpu {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Set<Long> earlier =
            Arrays.stream(THREADS.getAllThreadIds()).boxed().collect(Collectors.toSet());

    /** A thread that has ended keeps its last reading. */
    private final Map<Long, Long> nanos = new HashMap<>();

    Duration total() {
        for (long thread : THREADS.getAllThreadIds()) {
            if (!earlier.contains(thread)) {
                nanos.merge(thread, THREADS.getThreadCpuTime(thread), Math::max);
            }
        }
        return Duration.ofNanos(
                nanos.values().stream().mapToLong(Long::longValue).sum());
    }
}
