package io.github.kafkatxn.producer.internal.poll;

/** The positions of a consumer do not fit its transactions. Only a change of the code helps. */
final class MisplacedException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    final String reason;
    final String remedy;

    MisplacedException(String reason, String remedy) {
        super(reason + " Next: " + remedy);
        this.reason = reason;
        this.remedy = remedy;
    }
}
