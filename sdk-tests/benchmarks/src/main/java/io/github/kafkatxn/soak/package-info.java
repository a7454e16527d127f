/**
 * Runs the programs of the manual beside careful programs on Kafka's plain clients, while brokers and programs fail.
 *
 * <p>{@code Soak} starts the cluster, numbers the orders and injects the faults. All programs run in one other process,
 * a {@code SoakInstance}. Each program writes two records for each order, in one transaction. An {@code OutputCheck}
 * counts the committed records of one copy of a program, and {@code SoakTable} compares the program with its control.
 */
@org.jspecify.annotations.NullMarked
package io.github.kafkatxn.soak;
