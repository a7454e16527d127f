/**
 * Runs the common contracts of the producer, the processor and the loop on each kind of cluster. These classes take
 * longest. The name of this package makes them start early, because Surefire runs the classes in reverse alphabetical
 * order.
 */
@NullMarked
package io.github.kafkatxn.contract.suite;

import org.jspecify.annotations.NullMarked;
