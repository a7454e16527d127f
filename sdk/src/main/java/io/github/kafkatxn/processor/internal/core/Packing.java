package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The compression and the headers with which a producer sends the outputs of a record. If a dead letter is too large
 * for its topic, the lane tries these constants in order, until the topic accepts it. The order keeps as many headers
 * as possible, but zstd comes last, because it needs a native library.
 *
 * <p>Except with {@link #ORDINARY}, the record has a transaction of its own, whose producer has no size limit. Other
 * outputs must not be in it, because compression makes some of them larger, and their topics could reject them.
 */
public enum Packing {
    /** As the application has configured the producers. */
    ORDINARY("", Headers.ALL),
    GZIP("gzip", Headers.ALL),
    PLAIN("none", Headers.ALL),
    GZIP_ORIGIN("gzip", Headers.ORIGIN),
    PLAIN_ORIGIN("none", Headers.ORIGIN),
    GZIP_BARE("gzip", Headers.NONE),
    PLAIN_BARE("none", Headers.NONE),
    ZSTD("zstd", Headers.ALL),
    ZSTD_BARE("zstd", Headers.NONE);

    /** Which of the headers that the processor has added stay in the dead letter. */
    public enum Headers {
        ALL,
        /** The headers that say where the record came from, but not the exception and its message. */
        ORIGIN,
        NONE
    }

    /** The {@code compression.type}. */
    public final String compression;

    public final Headers headers;

    Packing(String compression, Headers headers) {
        this.compression = compression;
        this.headers = headers;
    }

    /**
     * {@return the compression and headers to try if the record is too large with these; null if none are left} A dead
     * letter tries all constants. A record for a retry topic tries only {@link #GZIP} and {@link #PLAIN}: its next
     * attempt needs all its headers. It can do without zstd, which needs a native library, because it can still go to
     * the next retry topic or become a dead letter.
     */
    public @Nullable Packing next(Fate fate) {
        return Stream.of(values())
                .filter(each ->
                        each.compareTo(this) > 0 && (fate instanceof Fate.DeadLetter || each.compareTo(PLAIN) <= 0))
                .findFirst()
                .orElse(null);
    }
}
