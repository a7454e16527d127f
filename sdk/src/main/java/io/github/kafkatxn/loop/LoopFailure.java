package io.github.kafkatxn.loop;

import io.github.kafkatxn.result.TxnError;

/**
 * Ends a call with an error that the loop has decided itself. The rules for the failures of Kafka's clients do not
 * apply.
 */
final class LoopFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final transient TxnError error;

    LoopFailure(TxnError error) {
        super(error.message(), error.cause(), false, false);
        this.error = error;
    }
}
