package io.github.kafkatxn.spring;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLetters.Handled;
import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.LetterProblems.Problem;
import io.github.kafkatxn.processor.DeadLetterResult;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Shows and changes the dead letters of the processors. It is read-only until the application grants more access. It is
 * separate from {@link ProcessorsEndpoint}, because it shows the contents of records, and a discard cannot be undone.
 *
 * <p>A {@code POST} with a field that is unknown or {@code null} changes nothing, and the response names the field. But
 * a {@code GET} ignores an unknown parameter. The response then names it, as in <code>"ignored": {"exeption":
 * "unknown"}</code>. If the response is an array, each of its dead letters has this field.
 *
 * <p>A form on another site could send a {@code POST} through the browser of an operator, but not one with a JSON
 * content type. So a {@code POST} to {@code deadletters} or {@code kafkatxn} that has the header {@code Origin} needs
 * that type. Without it, the request changes nothing, and fails, usually with the status 403 or 415. This applies to
 * Spring MVC, WebFlux and Jersey, also on a separate management port.
 *
 * <p>If the application has its own endpoint with the id {@code deadletters}, the starter does not register this one.
 */
@WebEndpoint(id = DeadLettersEndpoint.ID, defaultAccess = Access.READ_ONLY)
final class DeadLettersEndpoint {
    static final String ID = "deadletters";

    private static final Logger LOG = LoggerFactory.getLogger(DeadLettersEndpoint.class);
    private static final int PAGE = 100;
    private static final int LARGEST_PAGE = 1_000;

    private final Processors processors;
    private final LetterViews views;

    DeadLettersEndpoint(Processors processors, boolean showValues) {
        this.processors = processors;
        this.views = new LetterViews(showValues);
    }

    /** Lists the first letters of the only processor. */
    @ReadOperation
    public WebEndpointResponse<Object> first() {
        return ofOnlyProcessor(processor ->
                ok(firstLetters(processor).stream().map(views::brief).toList()));
    }

    /** Replays the letters of {@link #first}, and lists those that it has sent. */
    @WriteOperation
    public WebEndpointResponse<Object> replayFirst() {
        return ofOnlyProcessor(processor -> {
            List<Letter> letters = firstLetters(processor);
            if (letters.isEmpty()) {
                return ok(List.of());
            }
            Set<String> ids = new HashSet<>(letters.stream().map(Letter::id).toList());
            // LetterFilter.of would also send the letters that an earlier program may have replayed.
            Handled handled = replay(
                    processor,
                    processor.deadLetters(),
                    LetterFilter.all().matching(letter -> ids.contains(letter.id())));
            List<Problem> problems = handled.problems().first().stream()
                    .filter(problem -> ids.contains(problem.id()))
                    .toList();
            if (handled.count() != letters.size()) {
                throw new IllegalStateException(
                        "replayed only " + handled.count() + " of " + letters.size() + " dead letters. "
                                + (problems.isEmpty()
                                        ? "Another call may have handled the others"
                                        : "Dead letter " + problems.getFirst().id() + ": "
                                                + problems.getFirst().reason()));
            }
            return ok(letters.stream().map(views::brief).toList());
        });
    }

    @ReadOperation
    public WebEndpointResponse<Object> list(
            @Selector String name,
            @Nullable String ids,
            @Nullable String inputTopic,
            @Nullable String exception,
            @Nullable String since,
            @Nullable String before,
            @Nullable String from,
            @Nullable String limit) {
        return of(name, processor -> {
            LetterFilter filter = new LetterParameters(ids, inputTopic, exception, since, before).filter();
            int size = limit == null ? PAGE : (int) LetterParameters.number("limit", limit, 1, LARGEST_PAGE);
            return ok(views.listing(processor.deadLetters().list(filter, from, size)));
        });
    }

    @ReadOperation
    public WebEndpointResponse<Object> count(
            @Selector String name,
            @Selector String view,
            @Nullable String ids,
            @Nullable String inputTopic,
            @Nullable String exception,
            @Nullable String since,
            @Nullable String before) {
        LetterParameters selection = new LetterParameters(ids, inputTopic, exception, since, before);
        return of(
                name,
                processor -> view.equals("count")
                        ? ok(processor.deadLetters().count(selection.filter()))
                        : error(404, "there is no view " + view + ". Use " + ID + "/" + name + "/count"));
    }

    @WriteOperation
    public WebEndpointResponse<Object> change(
            @Selector String name,
            @Nullable String action,
            @Nullable String all,
            @Nullable String ids,
            @Nullable String inputTopic,
            @Nullable String exception,
            @Nullable String since,
            @Nullable String before,
            @Nullable String dryRun) {
        return of(name, processor -> {
            String verb = String.valueOf(action).toLowerCase(Locale.ROOT);
            if (!verb.equals("replay") && !verb.equals("discard")) {
                throw new IllegalArgumentException("action=" + action + " must be replay or discard");
            }
            LetterParameters selection = new LetterParameters(ids, inputTopic, exception, since, before);
            if (selection.isEmpty() != LetterParameters.flag("all", all)) {
                throw new IllegalArgumentException(
                        "select the dead letters either with all=true, or with ids, inputTopic, exception, since or before");
            }
            boolean onlyCount = LetterParameters.flag("dryRun", dryRun);
            DeadLetters letters = onlyCount ? processor.deadLetters().dryRun() : processor.deadLetters();
            Handled handled = verb.equals("replay")
                    ? replay(processor, letters, selection.filter())
                    : letters.discard(selection.filter());
            if (!onlyCount) {
                LOG.info(
                        "{}: the action {} has handled {} dead letters, selected by {}",
                        name,
                        verb,
                        handled.count(),
                        selection);
            }
            return ok(
                    new LetterViews.Change(handled.count(), handled.problems(), handled.hints(), onlyCount, Map.of()));
        });
    }

    /** Turns the record that blocks a partition into a dead letter. */
    @WriteOperation
    public WebEndpointResponse<Object> deadLetter(
            @Selector String name, @Selector String partition, @Nullable String offset) {
        return of(name, processor -> {
            try {
                return describe(
                        processor.deadLetter(
                                LetterParameters.partition(partition),
                                LetterParameters.number("offset", offset, 0, Long.MAX_VALUE)),
                        partition + " offset " + offset);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return error(503, "the request was interrupted, and may still take effect. Repeat it");
            }
        });
    }

    private static WebEndpointResponse<Object> describe(DeadLetterResult result, String record) {
        String message = switch (result) {
            case WRITTEN -> " is a dead letter";
            case PENDING -> " has no outcome yet. Repeat the request";
            case NOT_ASSIGNED -> " is not in a partition of this instance. Ask the instance that owns the partition";
            case NOT_BLOCKING -> " is not the first uncommitted record of its partition";
            case ALREADY_PROCESSED -> " already has a result";
        };
        int status = switch (result) {
            case WRITTEN -> 200;
            case PENDING -> 202;
            case NOT_ASSIGNED, NOT_BLOCKING, ALREADY_PROCESSED -> 409;
        };
        return new WebEndpointResponse<>(Map.of("result", result, "message", record + message), status);
    }

    private static List<Letter> firstLetters(ManagedProcessor processor) {
        return processor.deadLetters().list(LetterFilter.all(), null, PAGE).letters();
    }

    private static Handled replay(ManagedProcessor processor, DeadLetters letters, LetterFilter filter) {
        if (processor.replaysToInputTopics()) {
            return letters.replayToInputTopics(filter);
        }
        try {
            return letters.replay(filter);
        } catch (IllegalStateException e) {
            throw new IllegalStateException(
                    "the processor has no retry topic and no replay topic. Set its property replay-topic or"
                            + " retry-topics, or dead-letters.replay-to-input-topics=true if every group that reads the"
                            + " input may see the records again",
                    e);
        }
    }

    private WebEndpointResponse<Object> ofOnlyProcessor(
            Function<ManagedProcessor, WebEndpointResponse<Object>> operation) {
        Set<String> names = processors.all().keySet();
        return names.size() == 1
                ? of(names.iterator().next(), operation)
                : error(400, "add the name of a processor to the path. The processors are " + names);
    }

    private WebEndpointResponse<Object> of(
            String name, Function<ManagedProcessor, WebEndpointResponse<Object>> operation) {
        ManagedProcessor processor = processors.all().get(name);
        return processor == null
                ? error(
                        404,
                        "there is no processor " + name + ". The processors are "
                                + processors.all().keySet())
                : withErrors(() -> operation.apply(processor));
    }

    private static WebEndpointResponse<Object> withErrors(Supplier<WebEndpointResponse<Object>> operation) {
        try {
            return operation.get();
        } catch (IllegalArgumentException e) {
            return error(400, e.getMessage());
        } catch (IllegalStateException e) {
            return error(409, e.getMessage());
        } catch (DeadLettersException e) {
            LOG.warn("A request to the endpoint {} has failed", ID, e);
            return new WebEndpointResponse<>(
                    Map.of(
                            "message",
                            String.valueOf(e.getMessage()),
                            "kind",
                            e.kind(),
                            "handled",
                            e.handled(),
                            "inDoubt",
                            e.inDoubt()),
                    e.kind() == DeadLettersException.Kind.UNAVAILABLE ? 503 : 409);
        }
    }

    private static WebEndpointResponse<Object> ok(Object body) {
        return new WebEndpointResponse<>(body, 200);
    }

    /** Spring Boot would omit the message of an exception from the response. */
    private static WebEndpointResponse<Object> error(int status, @Nullable String message) {
        return new WebEndpointResponse<>(Map.of("message", String.valueOf(message)), status);
    }
}
