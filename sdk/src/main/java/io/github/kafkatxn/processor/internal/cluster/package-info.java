/** Questions to the brokers about topics, offsets and limits, and the back-off after a failure of the cluster. */
@NullMarked
package io.github.kafkatxn.processor.internal.cluster;

import org.jspecify.annotations.NullMarked;
