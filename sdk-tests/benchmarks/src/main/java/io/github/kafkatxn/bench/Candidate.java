package io.github.kafkatxn.bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The ways to copy a topic that the benchmarks compare. Each has the same settings in a backlog and at a fixed rate.
 */
enum Candidate {
    PROCESSOR("processor", "ExactlyOnceProcessor"),
    LOOP("loop", "TransactionalLoop"),
    RECORD_LOOP("record-loop", "RecordLoop"),
    SPRING_TUNED("spring-tuned", "spring-kafka, tuned"),
    SPRING_RECORD("spring-record", "spring-kafka, a record listener"),
    STREAMS_TUNED("streams-tuned", "Kafka Streams, tuned"),
    SPRING("spring", "spring-kafka, defaults"),
    STREAMS("streams", "Kafka Streams, defaults"),
    PLAIN("plain", "plain clients, at least once");

    /** Its name in the output, and for {@code bench.only}. */
    final String id;

    final String title;

    Candidate(String id, String title) {
        this.id = id;
        this.title = title;
    }

    Copy copy(Shape shape) {
        return switch (this) {
            case PROCESSOR -> ProcessorCopy.withDefaults(shape.values());
            case LOOP -> LoopCopy.withDefaults(shape.values());
            case RECORD_LOOP -> LoopCopy.oneAtATime(shape.values());
            case SPRING_TUNED -> SpringCopy.tuned(shape, shape.values());
            case SPRING_RECORD -> SpringCopy.recordListener(shape, shape.values());
            case STREAMS_TUNED -> StreamsCopy.tuned(shape);
            case SPRING -> SpringCopy.withDefaults(shape.values());
            case STREAMS -> StreamsCopy.withDefaults(shape.values());
            case PLAIN -> AtLeastOnceCopy.tuned(shape, shape.values());
        };
    }

    /** {@return the copies of the {@linkplain Rounds#selected selected} candidates, by their ids} */
    static Map<String, Copy> selected(Shape shape, Candidate... except) {
        Map<String, Copy> copies = new LinkedHashMap<>();
        for (Candidate candidate : values()) {
            if (!List.of(except).contains(candidate)) {
                copies.put(candidate.id, candidate.copy(shape));
            }
        }
        return Rounds.selected(copies);
    }
}
