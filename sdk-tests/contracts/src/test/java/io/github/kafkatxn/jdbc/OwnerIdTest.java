package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Relays of several versions share a row, and must agree about the cluster that it names. */
class OwnerIdTest {
    private static final String CLUSTER = "MkU3OEVBNTcwNTJENDM2Qk";

    @Test
    void aRelayReadsAndWritesTheSample() throws IOException {
        String sample = Files.readString(Path.of("src/test/resources/samples/owner-id-1/owner.txt"))
                .strip();

        assertThat(OwnerId.clusterOf(sample)).contains(OwnerId.digest(CLUSTER));
        assertThat(new OwnerId("0123456789abcdef0123").value(Optional.of(CLUSTER)))
                .isEqualTo(sample);
    }

    @Test
    void theIdOfAnOlderRelayNamesNoCluster() {
        assertThat(OwnerId.clusterOf(UUID.randomUUID().toString())).isEmpty();
    }
}
