/**
 * The first part of the demo: one scene for each of the four KIPs. A scene needs no other file of this package. To use
 * one in a test, copy its file and call {@code run(System.out)}. It throws an {@code AssertionError} if a result is
 * wrong. Give the test a timeout, because a scene repeats its calls without a limit.
 */
@NullMarked
package io.github.kafkatxn.examples.tour;

import org.jspecify.annotations.NullMarked;
