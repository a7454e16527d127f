package io.github.kafkatxn.bench;

/** The ways to copy a topic that the benchmark of a backlog compares. */
enum Candidate {
    PROCESSOR("processor"),
    LOOP("loop"),
    RECORD_LOOP("record-loop"),
    SPRING("spring"),
    STREAMS("streams"),
    PLAIN("plain");

    /** Its name in the output, and for {@code bench.only}. */
    final String id;

    Candidate(String id) {
        this.id = id;
    }

    Copy copy(Shape shape) {
        return switch (this) {
            case PROCESSOR -> ProcessorCopy.withDefaults();
            case LOOP -> LoopCopy.ofLists();
            case RECORD_LOOP -> LoopCopy.oneAtATime();
            case SPRING -> SpringCopy.tuned(shape);
            case STREAMS -> StreamsCopy.tuned(shape);
            case PLAIN -> AtLeastOnceCopy.tuned(shape);
        };
    }
}
