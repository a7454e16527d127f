/** How meters read the state of a processor or a loop. */
@NullMarked
package io.github.kafkatxn.processor.internal.status;

import org.jspecify.annotations.NullMarked;
