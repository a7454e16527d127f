/**
 * Runs the programs of the manual beside careful programs on Kafka's plain clients, through faults and ordinary days.
 *
 * <p>{@code Soak} starts the cluster, numbers the orders and runs the events. All programs run in one other process, a
 * {@code SoakInstance}. Each program writes two records for each order, in one transaction. An {@code OutputCheck}
 * counts the committed records of one copy of a program, and {@code GroupInputs} the inputs of its instances. After
 * each event, a {@code Verdict} compares the program with its control, and {@code SoakTable} shows the result.
 */
@org.jspecify.annotations.NullMarked
package io.github.kafkatxn.soak;
