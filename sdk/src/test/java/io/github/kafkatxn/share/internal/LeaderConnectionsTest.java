package io.github.kafkatxn.share.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeaderConnectionsTest {

    /** An application often stops a thread with an interrupt, and the thread then closes its producer. */
    @Test
    void anInterruptedThreadCanCloseTheConnections() {
        assumeTrue(
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean,
                "open files are counted on Unix only");
        // The first connections also open files that stay open until the JVM ends.
        open().close(Deadline.in(Duration.ofSeconds(60)));
        long before = openFiles();
        // Other threads open and close a few files, too. Each of these objects has at least two.
        List<LeaderConnections> all =
                Stream.generate(LeaderConnectionsTest::open).limit(20).toList();
        assertThat(openFiles()).isGreaterThan(before + all.size());

        for (LeaderConnections connections : all) {
            Thread.currentThread().interrupt();
            connections.close(Deadline.in(Duration.ofSeconds(60)));
            assertThat(Thread.interrupted()).as("interrupt flag").isTrue();
        }

        assertThat(openFiles()).isLessThan(before + all.size() / 2);
    }

    private static LeaderConnections open() {
        return new LeaderConnections(BrokerConnections.config(
                ClientSettings.of(Map.of("bootstrap.servers", "localhost:1", "transactional.id", "id"))));
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }
}
