/** Tests programs that read their input with {@code Transaction.poll}, and the seek that it shares with a rewind. */
@NullMarked
package io.github.kafkatxn.contract.producer.poll;

import org.jspecify.annotations.NullMarked;
