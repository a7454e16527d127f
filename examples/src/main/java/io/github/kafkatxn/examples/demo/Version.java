package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;

/** The versions of the application that the demo deploys. */
enum Version {
    /** Fails only for {@link #BAD_ROW}. */
    GOOD,

    /** Fails for every row. */
    BROKEN;

    /** The exception of the broken version, as its dead letters name it. */
    static final String BUG = UnsupportedOperationException.class.getName();

    /** Fails with an ordinary exception, so the processor must find out that the row is to blame, not the version. */
    static final String BAD_ROW = "\u0000 a row that fails in each attempt";

    /** A loop writes no dead letter for an exception of its transform, so its broken version has a wrong serde. */
    Topic<String, String> inputOfLoop(Topic<String, String> rows) {
        Deserializer<String> wrong = (topic, bytes) -> {
            throw new UnsupportedOperationException("this version expects another format");
        };
        return this == GOOD
                ? rows
                : Topic.of(rows.name(), Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), wrong));
    }

    RecordTransform<String, String> of(RecordTransform<String, String> transform) {
        return (row, outputs) -> {
            if (this == BROKEN) {
                throw new UnsupportedOperationException("this version has a bug");
            }
            if (BAD_ROW.equals(row.value())) {
                throw new IllegalStateException("the application cannot handle this row");
            }
            transform.transform(row, outputs);
        };
    }
}
