package io.github.kafkatxn.examples;

import java.io.StringWriter;
import java.util.List;
import java.util.regex.Pattern;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes rows as JSON objects. */
final class Json {
    private static final JsonFactory JACKSON = new JsonFactory();
    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9]\\d{0,14})(\\.\\d{1,15})?");
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}&&[^\\t\\n]]");

    private Json() {}

    /**
     * Writes an object with a member for each column: a number, null for an empty field, or a string.
     *
     * @throws IllegalArgumentException if there are more or fewer fields than columns, or if a field contains a control
     *     character other than a tab or a line feed
     */
    static String object(List<String> columns, List<String> fields) {
        requireFieldForEachColumn(columns, fields);
        StringWriter object = new StringWriter();
        try (JsonGenerator json = JACKSON.createGenerator(ObjectWriteContext.empty(), object)) {
            json.writeStartObject();
            for (int i = 0; i < fields.size(); i++) {
                json.writeName(requireText(columns.get(i)));
                writeValue(json, fields.get(i));
            }
            json.writeEndObject();
        }
        return object.toString();
    }

    static void requireFieldForEachColumn(List<String> columns, List<String> fields) {
        if (fields.size() != columns.size()) {
            throw new IllegalArgumentException(fields.size() + " fields, but " + columns.size() + " columns");
        }
    }

    private static void writeValue(JsonGenerator json, String field) {
        if (field.isEmpty()) {
            json.writeNull();
        } else if (NUMBER.matcher(field).matches()) {
            json.writeNumber(field);
        } else {
            json.writeString(requireText(field));
        }
    }

    private static String requireText(String field) {
        if (CONTROL.matcher(field).find()) {
            throw new IllegalArgumentException("a field contains a control character");
        }
        return field;
    }
}
