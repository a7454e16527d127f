package io.github.kafkatxn.cluster.internal.fault;

import java.util.function.Consumer;

/** A fault rule for requests. */
final class RequestRule extends Rule {
    private final RequestFilter requestFilter;
    private final boolean observes;
    private final Effect effect;

    /** Handles a request to which the rule applies. Runs on the thread of the node. */
    @FunctionalInterface
    interface Effect {
        void apply(InterceptedRequest intercepted, Rule rule);
    }

    /** Creates a rule that changes how the node handles requests. */
    RequestRule(
            RequestFilter requestFilter, Trigger trigger, String description, Effect effect, Consumer<Rule> onRemove) {
        super(requestFilter + ", " + trigger + ": " + description, true, trigger, onRemove);
        this.requestFilter = requestFilter;
        this.observes = false;
        this.effect = effect;
    }

    /** Creates a rule that only counts requests. */
    RequestRule(RequestFilter requestFilter, Trigger trigger, Consumer<Rule> onRemove) {
        super(requestFilter + ", " + trigger + ": observe", false, trigger, onRemove);
        this.requestFilter = requestFilter;
        this.observes = true;
        this.effect = (_, rule) -> rule.hit();
    }

    RequestFilter requestFilter() {
        return requestFilter;
    }

    boolean observes() {
        return observes;
    }

    void apply(InterceptedRequest intercepted) {
        effect.apply(intercepted, this);
    }
}
