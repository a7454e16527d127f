package io.github.kafkatxn.check;

/** A run says nothing about exactly-once, for example because the application does not start. */
final class UndecidedException extends Exception {
    private static final long serialVersionUID = 1;

    UndecidedException(String reason) {
        super(reason);
    }
}
