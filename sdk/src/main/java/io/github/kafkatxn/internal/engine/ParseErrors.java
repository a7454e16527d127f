package io.github.kafkatxn.internal.engine;

import io.github.kafkatxn.internal.failure.Causes;
import java.io.CharConversionException;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** Separates failed I/O from malformed records, which Jackson 2 and Protobuf also report with an IOException. */
public final class ParseErrors {
    /** Their subclasses count too. */
    private static final Set<String> OF_PARSERS = Set.of(
            "com.fasterxml.jackson.core.JsonProcessingException", "com.google.protobuf.InvalidProtocolBufferException");

    /** These clients parse a response instead of the record. The response can be the error page of a proxy. */
    private static final List<String> CLIENTS = List.of(
            "io.confluent.kafka.schemaregistry.client.",
            "io.apicurio.registry.resolver.",
            "io.apicurio.registry.rest.client.",
            "org.springframework.web.client.",
            "feign.");

    private ParseErrors() {}

    /** {@return whether the exception of a deserializer, or a cause, is an IOException other than a parse error} */
    public static boolean hasOtherIoException(Throwable thrown) {
        return Causes.of(thrown)
                .anyMatch(cause -> cause instanceof IOException && (!isParseError(cause) || isOfClient(cause)));
    }

    private static boolean isParseError(Throwable exception) {
        if (exception instanceof CharConversionException) {
            // Jackson takes binary data that begins with zeros for UTF-32.
            return Causes.callers(exception).limit(1).anyMatch(name -> name.startsWith("com.fasterxml.jackson.core."));
        }
        // If Jackson reads from a string, it keeps only the text of an I/O failure.
        return Causes.isInstance(exception, OF_PARSERS)
                && !Causes.message(exception).startsWith("Unexpected IOException");
    }

    private static boolean isOfClient(Throwable exception) {
        return Causes.callers(exception).anyMatch(name -> CLIENTS.stream().anyMatch(name::startsWith));
    }
}
