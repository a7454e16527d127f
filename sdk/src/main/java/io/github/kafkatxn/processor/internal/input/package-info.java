/**
 * Reads as a member of a consumer group or a share group. Only the thread of the lane uses a class, unless its
 * documentation names another thread.
 *
 * <p>{@code Input} is what a lane sees. {@code GroupInput} implements it for a consumer group, and {@code ShareInput}
 * for a share group; start with their {@code poll}. The classes by subject:
 *
 * <ul>
 *   <li>Both kinds of group: {@code Input}, {@code ConsumerFactory}, {@code PartitionRelease}.
 *   <li>Consumer group, membership and rebalances: {@code GroupInput}, {@code GroupMembership},
 *       {@code GroupAssignment}, {@code ServerAssignor}, {@code Takeover}, {@code Disconnects}.
 *   <li>Consumer group, where to read: {@code GroupPositions}, {@code StartOffsets}.
 *   <li>Consumer group, records and topics that must wait or be skipped: {@code RetryPartitions},
 *       {@code MatchedRecords}, {@code DeniedTopics}, {@code HoldReports}.
 *   <li>Consumer group, offsets: {@code GroupCommits}, {@code RenewalQuestions}.
 *   <li>Consumer group, lag and status: {@code GroupLag}, {@code IdlePositions}, {@code HeldOffsetQuestions}.
 *   <li>Share group, membership: {@code ShareInput}, {@code ShareMembership}, {@code ShareGroupRefresh},
 *       {@code ConsumerRequests}.
 *   <li>Share group, records and their locks: {@code AcquiredRecords}, {@code OneByOneQueue}, {@code LockRenewal}.
 *   <li>Share group, acknowledgements: {@code ShareCommits}, {@code LedgerCommits},
 *       {@code AcknowledgementsAfterCommit}.
 * </ul>
 */
@NullMarked
package io.github.kafkatxn.processor.internal.input;

import org.jspecify.annotations.NullMarked;
