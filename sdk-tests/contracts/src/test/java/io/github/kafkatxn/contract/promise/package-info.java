/**
 * The promises that a processor, a loop and the guide's program with {@code Transaction.poll} have in common. Each test
 * is one event, and runs with each {@code ApplicationKind}. {@code IntendedDifferencesContract} has the events at which
 * the kinds differ.
 *
 * <p>The contracts run on the reference cluster and on Apache Kafka. The other tests need scripted faults.
 */
@NullMarked
package io.github.kafkatxn.contract.promise;

import org.jspecify.annotations.NullMarked;
