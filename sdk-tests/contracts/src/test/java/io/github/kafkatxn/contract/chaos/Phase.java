package io.github.kafkatxn.contract.chaos;

/** The phases of a transaction. */
enum Phase {
    SEND,
    OFFSETS,
    COMMIT,
    ABORT
}
