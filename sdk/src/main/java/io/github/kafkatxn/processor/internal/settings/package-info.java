/** The values of the builder, their checks, and the properties of the clients. */
@NullMarked
package io.github.kafkatxn.processor.internal.settings;

import org.jspecify.annotations.NullMarked;
