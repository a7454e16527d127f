package io.github.kafkatxn.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WorkloadTest {
    @Test
    void differentBytesNeverLookEqual() {
        assertThat(IntStream.range(0, 256).mapToObj(i -> Workload.describe(new byte[] {(byte) i})))
                .doesNotHaveDuplicates()
                .contains("\"a\"", "0x96");
    }
}
