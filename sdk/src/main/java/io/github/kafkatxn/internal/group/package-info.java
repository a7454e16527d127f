/** The rules that the loop and the processor share as members of a consumer group. Not part of the public API. */
@NullMarked
package io.github.kafkatxn.internal.group;

import org.jspecify.annotations.NullMarked;
