package io.github.kafkatxn.processor.internal.settings;

import io.github.kafkatxn.deadletter.internal.LetterSettings;
import io.github.kafkatxn.processor.DatabaseTransform;
import io.github.kafkatxn.processor.Topic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows which topics a processor reads, and with which transform. An input topic is either named by the application, or
 * matched by one of its patterns. Immutable.
 */
public final class InputTopics {
    /** A consumer omits these from the matches of a pattern. */
    private static final Set<String> OF_BROKERS =
            Set.of("__consumer_offsets", "__transaction_state", "__share_group_state");

    private record PatternRoute(Pattern pattern, TopicTransform<?, ?> route) {}

    private final List<TopicTransform<?, ?>> routes;
    private final Map<String, TopicTransform<?, ?>> named;
    private final List<PatternRoute> patterns;
    private final Set<String> subscription;

    /** Matches what one of the patterns matches, except for the topics that have another purpose. */
    private final @Nullable Pattern matching;

    InputTopics(Options options, RetrySteps steps) {
        this.routes = List.copyOf(options.routes.values());
        this.named = routes.stream()
                .filter(route -> !route.topic().isPattern())
                .collect(Collectors.toUnmodifiableMap(route -> route.topic().name(), route -> route));
        this.patterns = routes.stream()
                .filter(route -> route.topic().isPattern())
                .map(route -> new PatternRoute(Pattern.compile(route.topic().name()), route))
                .toList();
        this.subscription = Stream.of(
                        named.keySet().stream(), steps.topics().stream(), Stream.ofNullable(options.replayTopic))
                .flatMap(topics -> topics)
                .collect(Collectors.toUnmodifiableSet());
        this.matching = patterns.isEmpty() ? null : allPatternsWithout(reserved(options));
    }

    private List<String> reserved(Options options) {
        List<String> topics = new ArrayList<>(subscription);
        topics.addAll(OF_BROKERS);
        String letters = options.deadLetterTopic;
        if (letters != null) {
            topics.add(letters);
            topics.add(Objects.requireNonNullElse(
                    options.deadLetterStateTopic, LetterSettings.defaultStateTopic(letters)));
        }
        return topics;
    }

    private Pattern allPatternsWithout(Collection<String> excluded) {
        String any = patterns().stream().map(regex -> "(?:" + regex + ")").collect(Collectors.joining("|"));
        try {
            return Pattern.compile("(?!(?:" + anyOf(excluded) + ")\\z)(?:" + any + ")");
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "the topic patterns " + patterns() + " cannot be combined: " + e.getDescription(), e);
        }
    }

    private static String anyOf(Collection<String> topics) {
        return topics.stream().sorted().map(Pattern::quote).collect(Collectors.joining("|"));
    }

    /** {@return the input topics that the application has named} */
    public Set<String> named() {
        return named.keySet();
    }

    /** {@return the regular expressions of the application, in their order} */
    public List<String> patterns() {
        return patterns.stream().map(each -> each.pattern.pattern()).toList();
    }

    public boolean hasPatterns() {
        return matching != null;
    }

    /**
     * {@return the topics that the lanes read by name: the named input topics, the retry topics and the replay topic}
     */
    public Set<String> subscription() {
        return subscription;
    }

    /** {@return the retry topics and the replay topic} */
    public Set<String> ownTopics() {
        return subscription.stream().filter(topic -> !named.containsKey(topic)).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * {@return one pattern for all topics that the lanes read; empty if they read topics only by name} The consumer
     * must evaluate it, with both group protocols. The brokers use RE2/J, which has no lookahead for the exclusions.
     */
    public Optional<Pattern> subscriptionPattern() {
        return matching()
                .map(pattern -> subscription.isEmpty()
                        ? pattern
                        : Pattern.compile(anyOf(subscription) + "|" + pattern.pattern()));
    }

    /** {@return the pattern of {@link #isMatched}; empty if the application has no pattern} */
    public Optional<Pattern> matching() {
        return Optional.ofNullable(matching);
    }

    /** {@return whether the processor reads this topic only because of a pattern} */
    public boolean isMatched(String topic) {
        return matching != null && matching.matcher(topic).matches();
    }

    /** {@return whether this is an input topic; false for a retry or replay topic} */
    public boolean contains(String topic) {
        return named.containsKey(topic) || isMatched(topic);
    }

    /** {@return whether a pattern with {@code skipMovedRecords} gets this topic} */
    public boolean skipsMovedRecords(String topic) {
        return isMatched(topic) && route(topic).topic().skipsMovedRecords();
    }

    /** {@return whether a pattern with {@code withMovedRecords} gets this topic} */
    public boolean readsMovedRecords(String topic) {
        Topic<?, ?> pattern = route(topic).topic();
        // Topics are equal only if they have the same rule.
        return isMatched(topic) && pattern.equals(pattern.withMovedRecords());
    }

    /** {@return the database transform of an input topic; empty for each other topic} */
    Optional<DatabaseTransform<?, ?>> databaseOf(String topic) {
        return contains(topic) ? Optional.ofNullable(route(topic).databaseTransform()) : Optional.empty();
    }

    public List<TopicTransform<?, ?>> routes() {
        return routes;
    }

    /**
     * {@return the route of a topic that the lanes read} A name precedes the patterns, and the first matching pattern
     * precedes the others. A retry or replay topic gets any route: all of them use the same database, or none.
     */
    public TopicTransform<?, ?> route(String topic) {
        TopicTransform<?, ?> route = named.get(topic);
        if (route != null) {
            return route;
        }
        if (subscription.contains(topic)) {
            return routes.getFirst();
        }
        // The workers ask for each record. The last pattern must match, so a single one is never evaluated here.
        int index = 0;
        while (index < patterns.size() - 1
                && !patterns.get(index).pattern.matcher(topic).matches()) {
            index++;
        }
        return patterns.get(index).route;
    }

    /** {@return the warning for an output topic that {@link #isMatched}} */
    public String loopWarning(String topic) {
        return "The output topic " + topic + " matches the input pattern "
                + route(topic).topic()
                + ", so the processor reads its own outputs, possibly in an endless loop."
                + " Unless you want that, change the pattern or the name of the topic";
    }

    @Override
    public String toString() {
        String names = new TreeSet<>(named()).toString();
        return patterns.isEmpty() ? names : names + " and the matches of " + patterns();
    }
}
