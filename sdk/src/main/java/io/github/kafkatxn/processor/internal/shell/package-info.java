/** The surroundings of the core: its lock and waits, the clock, the listeners, the log and the stop. */
@NullMarked
package io.github.kafkatxn.processor.internal.shell;

import org.jspecify.annotations.NullMarked;
