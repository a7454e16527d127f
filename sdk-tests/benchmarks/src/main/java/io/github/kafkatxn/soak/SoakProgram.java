package io.github.kafkatxn.soak;

import java.util.Locale;

/** A program of the SDK, or a control, which does the same job with Kafka's plain clients. */
enum SoakProgram {
    POLL,
    LOOP,
    RECORDLOOP,
    PROCESSOR,
    PLAIN,
    IMPORT,
    OUTBOX,
    PLAINIMPORT,
    POOL,
    PLAINPOOL;

    /** {@return the program with which this one is compared} A control returns itself. */
    SoakProgram control() {
        return switch (this) {
            case POLL, LOOP, RECORDLOOP, PROCESSOR, PLAIN -> PLAIN;
            case IMPORT, OUTBOX, PLAINIMPORT -> PLAINIMPORT;
            case POOL, PLAINPOOL -> PLAINPOOL;
        };
    }

    boolean isControl() {
        return control() == this;
    }

    /** {@return whether the orders come from a topic} */
    boolean consumes() {
        return control() == PLAIN;
    }

    /** {@return whether each order is a request, which must have outputs only if the program acknowledges it} */
    boolean servesRequests() {
        return this == OUTBOX || control() == PLAINPOOL;
    }

    /** {@return whether the outputs of a key must keep their order} The requests of a pool run at the same time. */
    boolean keepsOrder() {
        return control() != PLAINPOOL;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
