/** The serdes, interceptors and partitioners of an application, with each API. */
@NullMarked
package io.github.kafkatxn.contract.plugin;

import org.jspecify.annotations.NullMarked;
