/** The deadline that all waits of a call share. Not part of the public API. */
@NullMarked
package io.github.kafkatxn.internal.time;

import org.jspecify.annotations.NullMarked;
