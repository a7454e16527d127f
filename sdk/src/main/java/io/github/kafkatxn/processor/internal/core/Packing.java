package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a producer sends the outputs of a record. If a dead letter is too large, it gets the next packing, until its
 * topic accepts it. The order keeps as many headers as possible; only the last packings need a native library.
 *
 * <p>Except with {@link #ORDINARY}, the record has a transaction of its own, whose producer has no size limit. Other
 * outputs must not be in it, because compression makes some of them larger.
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
        /** Without the exception and its message. */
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
     * {@return the packing to try after this one, or null} A move to a retry topic needs all its headers. It has a next
     * place, so it does without the native library.
     */
    public @Nullable Packing next(Fate fate) {
        return Stream.of(values())
                .filter(each ->
                        each.compareTo(this) > 0 && (fate instanceof Fate.DeadLetter || each.compareTo(PLAIN) <= 0))
                .findFirst()
                .orElse(null);
    }
}
