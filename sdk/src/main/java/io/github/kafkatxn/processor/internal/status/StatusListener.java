package io.github.kafkatxn.processor.internal.status;

/** A listener that reads the status when it needs it, because a processor that hangs sends no events. */
public interface StatusListener {
    /** A processor starts, or a loop was built. */
    void attach(StatusSource source);

    /** Makes {@link #attach} do nothing, because the caller reports the status itself. */
    void ignoreStatusSources();
}
