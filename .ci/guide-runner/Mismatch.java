/** A page cannot be followed, or a command does not do what its page says. The message is the whole report. */
@SuppressWarnings("serial")
final class Mismatch extends RuntimeException {
    Mismatch(String message) {
        super(message);
    }
}
