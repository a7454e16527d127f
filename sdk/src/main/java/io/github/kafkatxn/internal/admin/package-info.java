/**
 * The only package that uses Kafka's admin client. Start with {@link io.github.kafkatxn.internal.admin.ClusterAdmin}.
 *
 * <p>A question takes many topics, partitions or groups, and one deadline. The number of its requests does not grow
 * with them. It returns at once, with an {@link io.github.kafkatxn.internal.admin.Answer} for each of them. So one
 * topic that is missing or hidden, or one partition without a leader, does not affect the others.
 */
@NullMarked
package io.github.kafkatxn.internal.admin;

import org.jspecify.annotations.NullMarked;
