package io.github.kafkatxn.contract.promise;

/** The ways to run a transform. */
enum ApplicationKind {
    PROCESSOR,
    /** A loop whose code receives a list of records. */
    LIST_LOOP;

    Application start(Setup setup) {
        return switch (this) {
            case PROCESSOR -> ProcessorApplication.start(setup);
            case LIST_LOOP -> ListLoop.start(setup);
        };
    }
}
