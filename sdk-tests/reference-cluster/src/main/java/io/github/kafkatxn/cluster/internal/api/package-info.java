/**
 * The request handlers, one class for each API key. Their Javadoc lists versions, behaviour and what is left out.
 *
 * <p>In the reference cluster, each node has one thread that owns its state. {@code internal.net} reads requests, and
 * {@code internal.api} has one handler for each API key. The handlers use {@code internal.txn} (transaction
 * coordinator), {@code internal.group} (group coordinator), {@code internal.share} (share coordinator and share
 * partitions) and {@code internal.log} (partitions).
 *
 * <p>To add an API key:
 *
 * <ol>
 *   <li>Write a handler in {@code internal.api}, such as {@code EndTxnHandler}. Its Javadoc lists the versions, the
 *       behaviour, and what is left out.
 *   <li>Add it to the list in {@code TransactionHandlers}, {@code GroupHandlers}, {@code DataHandlers},
 *       {@code ShareHandlers} or {@code AdminHandlers}. ApiVersions then offers the key. Also add the key to the enum
 *       {@code ApiKey}, by which tests select requests. Use Kafka's name, and keep the enum in the order of the ids.
 *       {@code ApiVersionsTest} checks the enum, and needs the offered versions in {@code request-versions.txt}.
 *   <li>Add a sequence of requests to a file in a subfolder of {@code src/test/resources/scenarios}.
 *       {@code TransactionVersion2DifferentialTest} sends it to the reference cluster and to Apache Kafka, and compares
 *       the responses. If it does not know the request, add it to a class in
 *       {@code src/test/java/io/github/kafkatxn/differential}, such as {@code ConfigRequests}.
 *       {@code AuthorizationDifferentialTest} runs the scenarios for ACLs, in the folder {@code authorization}. The
 *       Javadoc of {@code ScenarioParser} describes the format of the files.
 *   <li>Update the omissions in {@code compatibility.md}.
 * </ol>
 */
@NullMarked
package io.github.kafkatxn.cluster.internal.api;

import org.jspecify.annotations.NullMarked;
