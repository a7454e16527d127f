/**
 * The requests of KIP-1289, which is a draft: share acknowledgements in the transaction of a producer. If the API key,
 * the schema or the error codes of the draft change, only this package changes. Not part of the public API.
 *
 * <ul>
 *   <li>The request: {@code TxnShareAcknowledge}, {@code TxnShareAcknowledgeCall}.
 *   <li>Sending it: {@code ShareAcknowledgementsSender}, {@code ShareLeaders}, {@code LeaderConnections},
 *       {@code LeaderConnection}.
 *   <li>Whether the cluster supports it: {@code ShareCapability}.
 *   <li>The consumer that gives up its acknowledgements: the package {@code consumer}.
 *   <li>The checks of a strict consumer: the package {@code strict}.
 * </ul>
 */
@NullMarked
package io.github.kafkatxn.share.internal;

import org.jspecify.annotations.NullMarked;
