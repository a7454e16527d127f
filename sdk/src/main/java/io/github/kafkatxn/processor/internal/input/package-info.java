/**
 * Reads as a member of a consumer group or a share group. Only the thread of the lane uses a class, unless its
 * documentation names another thread.
 */
@NullMarked
package io.github.kafkatxn.processor.internal.input;

import org.jspecify.annotations.NullMarked;
