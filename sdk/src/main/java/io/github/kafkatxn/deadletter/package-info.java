/**
 * Counts, lists, discards and replays dead letters: the records that a processor could not process. After you have
 * corrected the cause, a replay gives each of them back to the processor exactly once.
 *
 * <pre>{@code
 * DeadLetters letters = processor.deadLetters().build();
 * System.out.println(letters.count(LetterFilter.all()).byException());
 * letters.replay(LetterFilter.all().exception("java.lang.NullPointerException"));
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.deadletter.DeadLetters}. A {@link io.github.kafkatxn.deadletter.LetterFilter}
 * selects the dead letters.
 */
@NullMarked
package io.github.kafkatxn.deadletter;

import org.jspecify.annotations.NullMarked;
