package io.github.kafkatxn.contract.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.plugin.CopyJob.Api;
import io.github.kafkatxn.contract.support.CapturedLog;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each API that deserializes warns when Spring's ErrorHandlingDeserializer hides a failure, and only then. */
@Tag("exhaustive")
class HiddenFailureWarningTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = CopyJob.startCluster();

    private static final String KEY_HEADER = "springDeserializerExceptionKey";
    private static final String VALUE_HEADER = "springDeserializerExceptionValue";

    @AutoClose
    private final CapturedLog log = new CapturedLog();

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"PRODUCER", "POOL", "OUTBOX"})
    void anUnreadableRecordIsNamedAndStillProcessed(Api api) throws SQLException {
        CopyJob job = new CopyJob(KAFKA);

        runWithWrappers(job, api);

        assertThat(warnings())
                .satisfiesExactly(
                        key -> assertThat(key).contains("WARN", "the key of " + job.in + "-0 offset 0"),
                        value -> assertThat(value).contains("WARN", "the value of " + job.in + "-0 offset 0"));
        assertThat(job.outputs()).map(TopicRecord::value).allMatch(value -> value == null);
    }

    /** A transform that forwards headers has given Spring's headers to this tombstone. */
    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "LIST_LOOP", "SHARE_CONSUMER"})
    void aTombstoneWithoutAKeyCausesNoWarning(Api api) throws SQLException {
        byte[] inherited = "failure".getBytes(UTF_8);
        CopyJob job = new CopyJob(
                KAFKA, in -> KAFKA.produce(in, null, null, Map.of(KEY_HEADER, inherited, VALUE_HEADER, inherited)));

        runWithWrappers(job, api);

        assertThat(warnings()).isEmpty();
    }

    private static void runWithWrappers(CopyJob job, Api api) throws SQLException {
        job.keyDeserializer = () -> new Failing(KEY_HEADER);
        job.valueDeserializer = () -> new Failing(VALUE_HEADER);
        job.run(api);
    }

    private List<String> warnings() {
        return log.lines("ErrorHandlingDeserializer");
    }

    /** Behaves as an ErrorHandlingDeserializer whose delegate always throws. */
    private record Failing(String header) implements Deserializer<String> {
        @Override
        public String deserialize(String topic, byte[] data) {
            return null;
        }

        @Override
        public String deserialize(String topic, Headers headers, byte[] data) {
            headers.add(header, new byte[1]);
            return null;
        }
    }
}
