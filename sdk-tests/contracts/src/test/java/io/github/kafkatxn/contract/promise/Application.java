package io.github.kafkatxn.contract.promise;

import java.util.Optional;

/** A running member of a consumer group that transforms records in transactions. */
interface Application extends AutoCloseable {

    /** {@return the reason for the stop, or nothing while the application runs} */
    Optional<String> stopMessage();

    /** Stops the application and waits for its end. Interrupts a transform that outlasts the shutdown timeout. */
    @Override
    void close();
}
