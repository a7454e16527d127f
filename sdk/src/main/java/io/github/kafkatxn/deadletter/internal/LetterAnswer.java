package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.deadletter.LetterProblems;
import java.util.List;

/** The result of a scan of the dead letters, and what the scan has noticed. */
public record LetterAnswer<T>(T value, LetterProblems problems, List<LetterHint> hints) {
    <U> LetterAnswer<U> with(U other) {
        return new LetterAnswer<>(other, problems, hints);
    }
}
