package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Creates the rules for requests. */
final class FaultBuilder extends SelectionBuilder<Fault> implements Fault {
    /** The API keys whose responses depend only on the cluster image. */
    private static final Set<Short> METADATA_KEYS = Set.of(
            ApiKeys.METADATA.id,
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS.id,
            ApiKeys.DESCRIBE_CLUSTER.id,
            ApiKeys.FIND_COORDINATOR.id);

    private final Faults plan;
    private Trigger trigger = Trigger.ONCE;
    private boolean triggerChosen;

    FaultBuilder(Faults plan, Optional<MessageFormat> format, int nodes) {
        super(format, nodes);
        this.plan = plan;
    }

    @Override
    Fault self() {
        return this;
    }

    @Override
    public Fault once() {
        return trigger(Trigger.ONCE);
    }

    @Override
    public Fault times(int count) {
        return trigger(Trigger.times(count));
    }

    @Override
    public Fault onCall(int number) {
        return trigger(Trigger.onCall(number));
    }

    @Override
    public Fault everyTime() {
        return trigger(Trigger.EVERY_TIME);
    }

    @Override
    public FaultRule answerWith(Errors error) {
        if (error == Errors.NONE) {
            throw new IllegalArgumentException("the error must not be NONE");
        }
        RequestFilter selected = requestFilter();
        return rule("respond with " + error, (intercepted, rule) -> {
            rule.hit();
            PartialErrorResponses.respond(intercepted, selected, error);
        });
    }

    @Override
    public <A extends ApiMessage> FaultRule changeAnswer(Class<A> type, Consumer<? super A> change) {
        requestFilter()
                .format()
                .ifPresent(format ->
                        requireType(format.name(), format.newResponse().get(), type));
        return rule(
                "change the response",
                (intercepted, rule) -> intercepted.handle(action -> {
                    rule.hit();
                    action.response()
                            .filter(type::isInstance)
                            .ifPresent(response -> change(type.cast(response), change));
                    intercepted.finish(action);
                }));
    }

    @Override
    public FaultRule delay(Duration delay) {
        long millis = millis(delay);
        return rule("delay by " + delay, (intercepted, rule) -> {
            rule.hit();
            intercepted.pending().loop().afterRealTime(millis, intercepted::handleNormally);
        });
    }

    @Override
    public FaultRule delayAnswer(Duration delay) {
        long millis = millis(delay);
        return rule(
                "delay the response by " + delay,
                (intercepted, rule) -> intercepted.handle(action -> {
                    rule.hit();
                    intercepted.pending().loop().afterRealTime(millis, () -> intercepted.finish(action));
                }));
    }

    @Override
    public FaultRule hold() {
        return rule(
                "hold", (intercepted, rule) -> rule.hold(intercepted.pending().loop(), intercepted::handleNormally));
    }

    @Override
    public FaultRule holdAnswer() {
        return rule(
                "hold the response",
                (intercepted, rule) -> intercepted.handle(
                        action -> rule.hold(intercepted.pending().loop(), () -> intercepted.finish(action))));
    }

    @Override
    public FaultRule dropBeforeHandling() {
        return insteadOfHandling("drop before handling", ResponseAction.STOP_RESPONDING);
    }

    @Override
    public FaultRule dropAfterHandling() {
        return insteadOfResponse("drop after handling", ResponseAction.STOP_RESPONDING);
    }

    @Override
    public FaultRule closeBeforeHandling() {
        return insteadOfHandling("close the connection before handling", ResponseAction.CLOSE_CONNECTION);
    }

    @Override
    public FaultRule closeAfterHandling() {
        return insteadOfResponse("close the connection after handling", ResponseAction.CLOSE_CONNECTION);
    }

    @Override
    public FaultRule handleTwice() {
        return rule("handle twice", (intercepted, rule) -> {
            ApiMessage again =
                    (ApiMessage) intercepted.pending().request().body().duplicate();
            intercepted.handle(_ -> {
                rule.hit();
                intercepted.handle(again, intercepted::finish);
            });
        });
    }

    @Override
    public FaultRule answerAsOfNow() {
        var _ = requestFilter()
                .format()
                .filter(format -> METADATA_KEYS.contains(format.key()))
                .orElseThrow(() -> {
                    String given =
                            requestFilter().format().map(MessageFormat::name).orElse("all API keys");
                    return new IllegalArgumentException("answerAsOfNow works only for Metadata,"
                            + " DescribeTopicPartitions, DescribeCluster and FindCoordinator, not for " + given);
                });
        ClusterImage image = plan.imageNow();
        return rule("respond with cluster image " + image.version(), (intercepted, rule) -> {
            rule.hit();
            UnfinishedRequest pending = intercepted.pending();
            pending.handle(pending.request().body(), image, intercepted::finish);
        });
    }

    @Override
    public FaultRule observe() {
        return plan.add(this, new RequestRule(requestFilter(), trigger, plan::drop));
    }

    private FaultRule insteadOfHandling(String what, ResponseAction action) {
        return rule(what, (intercepted, rule) -> {
            rule.hit();
            intercepted.finish(action);
        });
    }

    private FaultRule insteadOfResponse(String what, ResponseAction action) {
        return rule(
                what,
                (intercepted, rule) -> intercepted.handle(_ -> {
                    rule.hit();
                    intercepted.finish(action);
                }));
    }

    private FaultRule rule(String what, RequestRule.Effect effect) {
        return plan.add(this, new RequestRule(requestFilter(), trigger, what, effect, plan::drop));
    }

    private Fault trigger(Trigger next) {
        if (triggerChosen) {
            throw trigger.alreadyChosen();
        }
        triggerChosen = true;
        trigger = next;
        return this;
    }

    private <A extends ApiMessage> void change(A response, Consumer<? super A> change) {
        try {
            change.accept(response);
        } catch (RuntimeException | AssertionError e) {
            plan.reportFailure("changeAnswer", e);
        }
    }

    static long millis(Duration delay) {
        if (delay.isNegative()) {
            throw new IllegalArgumentException("the delay must not be negative: " + delay);
        }
        return TimeUnit.MILLISECONDS.convert(delay);
    }
}
