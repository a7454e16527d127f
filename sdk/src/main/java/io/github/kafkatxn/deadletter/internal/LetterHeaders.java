package io.github.kafkatxn.deadletter.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.internal.record.RecordData;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the headers of dead letters and of records in retry topics. Their values are UTF-8 text.
 *
 * <p>A record can have several sets of these headers. Each set begins with {@code topic}, and only the last set counts.
 * No method throws because of the content of a header.
 */
public final class LetterHeaders {
    /** The prefix of the headers of a dead letter. */
    public static final String DEAD_LETTER = "kafkatxn.dead-letter.";

    /** The prefix of the headers of a record in a retry topic. */
    public static final String RETRY = "kafkatxn.retry.";

    /** The header of a dead letter whose record was in an input topic, but was no input. */
    public static final String FOREIGN = "foreign";

    /** The header of a dead letter whose processor does not have the default state topic. */
    public static final String STATE_TOPIC = "state-topic";

    /** A letter can be replayed without these. */
    private static final Set<String> REASON =
            Set.of(DEAD_LETTER + "exception", DEAD_LETTER + "message", DEAD_LETTER + STATE_TOPIC);

    private static final String OWN_FAILURE = "own-failure";

    private LetterHeaders() {}

    /** {@return the origin of a dead letter} */
    public static Parsed<Origin> deadLetterOrigin(Iterable<Header> headers) {
        Fields fields = new Fields(DEAD_LETTER, headers);
        Origin origin = fields.origin();
        if (fields.text("attempts") == null && fields.text("exception") == null) {
            // The processor cuts the last header that fits into the record. The rest could name another group.
            fields.refuse("group", "may be cut short, because no cause follows it");
        }
        return fields.result(origin);
    }

    /** {@return the origin of a record in a retry topic} */
    public static Parsed<Origin> retryOrigin(Iterable<Header> headers) {
        Fields fields = new Fields(RETRY, headers);
        return fields.result(fields.origin());
    }

    /**
     * {@return when a record in a retry topic is due, in epoch milliseconds} The time is not negative. It can be far in
     * the future, so the caller must limit its wait.
     */
    public static Parsed<Long> due(Iterable<Header> headers) {
        Fields fields = new Fields(RETRY, headers);
        return fields.result(fields.number("due", 0, Long.MAX_VALUE));
    }

    /** {@return the class of the exception for which the move to a retry topic has blamed the record, or null} */
    public static @Nullable String ownFailure(Iterable<Header> headers) {
        return new Fields(RETRY, headers).text(OWN_FAILURE);
    }

    /** Adds the header of {@link #ownFailure} to those of {@link #forRetry}. */
    public static Headers withOwnFailure(Headers headers, Throwable failure) {
        return headers.add(RETRY + OWN_FAILURE, bytes(failure.getClass().getName()));
    }

    /** {@return the text of a dead letter's header, such as {@code exception}, or null if it is missing} */
    public static @Nullable String deadLetterField(Iterable<Header> headers, String name) {
        return new Fields(DEAD_LETTER, headers).text(name);
    }

    /**
     * {@return a copy without the sets that name this group, or none} The sets of other groups belong to the record: a
     * processor can read the dead-letter topic of another one.
     */
    public static Headers original(Iterable<Header> headers, String group) {
        List<Header> kept = new ArrayList<>();
        headers.forEach(kept::add);
        removeSets(kept, DEAD_LETTER, group);
        removeSets(kept, RETRY, group);
        Headers copy = new RecordHeaders();
        kept.forEach(header -> copy.add(header.key(), RecordData.copy(header.value())));
        return copy;
    }

    private static void removeSets(List<Header> headers, String prefix, String group) {
        int end = headers.size();
        for (int start = end - 1; start >= 0; start--) {
            if (start == 0 || headers.get(start).key().equals(prefix + "topic")) {
                List<Header> set = headers.subList(start, end);
                String owner = new Fields(prefix, set).text("group");
                if (owner == null || owner.equals(group)) {
                    set.removeIf(header -> header.key().startsWith(prefix));
                }
                end = start;
            }
        }
    }

    /** {@return whether the last set is that of a dead letter, and not that of a retry} */
    public static boolean isDeadLetter(Headers headers) {
        List<Header> all = List.of(headers.toArray());
        return lastSet(all, DEAD_LETTER) > lastSet(all, RETRY);
    }

    /**
     * {@return the group that has moved a record to this topic as a dead letter, a retry or a replay, or null} A record
     * that somebody has copied back to its input topic has not moved.
     */
    public static @Nullable String movedBy(String topic, Headers headers) {
        if (headers.lastHeader(DEAD_LETTER + "group") == null && headers.lastHeader(RETRY + "group") == null) {
            return null;
        }
        Fields fields = new Fields(isDeadLetter(headers) ? DEAD_LETTER : RETRY, headers);
        return topic.equals(fields.text("topic")) ? null : fields.text("group");
    }

    /** {@return the original topic of a record that a group has {@linkplain #movedBy moved}, or null} */
    public static @Nullable String movedFrom(Headers headers) {
        return new Fields(isDeadLetter(headers) ? DEAD_LETTER : RETRY, headers).text("topic");
    }

    /** {@return the headers of a dead letter, without the reason and the state topic of its last set} */
    public static List<Header> withoutReason(Headers letter) {
        List<Header> kept = new ArrayList<>(List.of(letter.toArray()));
        kept.subList(Math.max(0, lastSet(kept, DEAD_LETTER)), kept.size())
                .removeIf(header -> REASON.contains(header.key()));
        return kept;
    }

    /** {@return the headers without any set of a dead letter} An earlier set would pass for that of the letter. */
    public static List<Header> withoutDeadLetters(Headers headers) {
        return Stream.of(headers.toArray())
                .filter(header -> !header.key().startsWith(DEAD_LETTER))
                .toList();
    }

    /** {@return the index at which the last set with this prefix begins, or -1} */
    private static int lastSet(List<Header> headers, String prefix) {
        return headers.stream().map(Header::key).toList().lastIndexOf(prefix + "topic");
    }

    /**
     * {@return a copy of the {@link #original} headers for the group of the origin, followed by a set of retry headers}
     */
    public static Headers forRetry(Iterable<Header> headers, Origin origin, long dueMillis) {
        return original(headers, origin.group())
                .add(RETRY + "topic", bytes(origin.topic()))
                .add(RETRY + "partition", bytes(origin.partition()))
                .add(RETRY + "offset", bytes(origin.offset()))
                .add(RETRY + "timestamp", bytes(origin.timestamp()))
                .add(RETRY + "group", bytes(origin.group()))
                .add(RETRY + "due", bytes(dueMillis));
    }

    private static byte[] bytes(Object value) {
        return value.toString().getBytes(UTF_8);
    }

    /** The last set of headers with a prefix. Keeps the first problem, which never quotes a value. */
    private static final class Fields {
        private final String prefix;
        private final Map<String, byte @Nullable []> values = new HashMap<>();
        private @Nullable String problem;

        Fields(String prefix, Iterable<Header> headers) {
            this.prefix = prefix;
            for (Header header : headers) {
                if (header.key().startsWith(prefix)) {
                    String name = header.key().substring(prefix.length());
                    if (name.equals("topic") && values.containsKey(name)) {
                        values.clear();
                    }
                    values.put(name, header.value());
                }
            }
        }

        Origin origin() {
            String topic = required("topic");
            if (!Topic.isValid(topic)) {
                refuse("topic", "is not the name of a topic");
            }
            return new Origin(
                    topic,
                    (int) number("partition", 0, Integer.MAX_VALUE),
                    number("offset", 0, Long.MAX_VALUE),
                    number("timestamp", Long.MIN_VALUE, Long.MAX_VALUE),
                    required("group"));
        }

        @Nullable
        String text(String name) {
            byte[] value = values.get(name);
            return value == null ? null : new String(value, UTF_8);
        }

        long number(String name, long min, long max) {
            try {
                long number = Long.parseLong(required(name));
                if (number < min || number > max) {
                    refuse(name, "is out of range");
                }
                return number;
            } catch (NumberFormatException _) {
                refuse(name, "is not a number");
                return min;
            }
        }

        private String required(String name) {
            String text = text(name);
            if (text == null || text.isEmpty()) {
                refuse(name, "is missing");
                return "";
            }
            return text;
        }

        void refuse(String name, String reason) {
            if (problem == null) {
                problem = "the header " + prefix + name + " " + reason;
            }
        }

        <T> Parsed<T> result(T value) {
            return problem == null ? new Parsed<>(value, null) : new Parsed<>(null, problem);
        }
    }
}
