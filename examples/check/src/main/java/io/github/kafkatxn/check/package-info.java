/** Copy this package into your tests, and start with {@link io.github.kafkatxn.check.ExactlyOnceCheck}. */
@NullMarked
package io.github.kafkatxn.check;

import org.jspecify.annotations.NullMarked;
