/** Applications that pay each order, or fail to. Replace them with your own. */
@NullMarked
package io.github.kafkatxn.check.payments;

import org.jspecify.annotations.NullMarked;
