/**
 * The producer's own requests for offsets (KIP-1319). Not part of the public API. It uses no other internal package of
 * the producer. {@code KafkaProducer} 4.4 takes the topic ids from its own metadata, and older versions send topic
 * names, so the producer sends offsets itself, with the ids that the consumer has read.
 *
 * <p>{@code TxnOffsetCommit} encodes a request, and {@code OffsetParts} splits a large one. {@code TopicIds} looks up
 * the ids, and {@code KnownTopicIds} passes them on to the next client. {@code TopicIdCheck} compares them after a
 * request by name, and {@code OffsetMetadataCheck} checks the length of metadata. {@code OffsetsListener} and
 * {@code StableOffsets} help to find out what became of offsets, the latter with {@code OffsetFetches}.
 */
@NullMarked
package io.github.kafkatxn.producer.internal.offsets;

import org.jspecify.annotations.NullMarked;
