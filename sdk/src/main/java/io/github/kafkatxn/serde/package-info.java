/**
 * Gives a serde, a serializer or a deserializer settings of its own.
 *
 * <pre>{@code
 * Map<String, String> globalIds = Map.of("apicurio.registry.use-id", "globalId");
 * Topic<String, GenericRecord> invoices =
 *         Topic.of("invoices", Serdes::String, Configured.serde(AvroSerde::new, globalIds));
 * }</pre>
 */
@NullMarked
package io.github.kafkatxn.serde;

import org.jspecify.annotations.NullMarked;
