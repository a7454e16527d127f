package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.TransactionFault;
import io.github.kafkatxn.cluster.internal.fault.CoordinatorFaults.Step;
import io.github.kafkatxn.cluster.internal.fault.CoordinatorFaults.StepEffect;
import java.time.Duration;
import java.util.Locale;

/** Creates the rules for the steps of a transaction coordinator. */
final class TransactionFaultBuilder implements TransactionFault {
    private final Faults plan;
    private final CoordinatorFaults faults;
    private final String transactionalId;
    private Trigger trigger = Trigger.ONCE;
    private boolean triggerChosen;
    private Ending ending = Ending.BOTH;

    private enum Ending {
        COMMIT,
        ABORT,
        BOTH;

        boolean includes(boolean commit) {
            return this == BOTH || commit == (this == COMMIT);
        }
    }

    TransactionFaultBuilder(Faults plan, CoordinatorFaults faults, String transactionalId) {
        this.plan = plan;
        this.faults = faults;
        this.transactionalId = transactionalId;
    }

    @Override
    public TransactionFault once() {
        return trigger(Trigger.ONCE);
    }

    @Override
    public TransactionFault times(int count) {
        return trigger(Trigger.times(count));
    }

    @Override
    public TransactionFault onCall(int number) {
        return trigger(Trigger.onCall(number));
    }

    @Override
    public TransactionFault everyTime() {
        return trigger(Trigger.EVERY_TIME);
    }

    @Override
    public TransactionFault committing() {
        return only(Ending.COMMIT);
    }

    @Override
    public TransactionFault aborting() {
        return only(Ending.ABORT);
    }

    @Override
    public FaultRule holdBeforeMarkers() {
        return rule(Step.MARKERS, "hold before the markers", Rule::hold);
    }

    @Override
    public FaultRule holdBeforeComplete() {
        return rule(Step.COMPLETE, "hold before COMPLETE", Rule::hold);
    }

    @Override
    public FaultRule delayBeforeMarkers(Duration delay) {
        return rule(Step.MARKERS, "delay the markers by " + delay, delayBy(delay));
    }

    private static StepEffect delayBy(Duration delay) {
        long millis = FaultBuilder.millis(delay);
        return (rule, loop, next) -> {
            rule.hit();
            loop.afterRealTime(millis, next);
        };
    }

    private FaultRule rule(Step step, String description, StepEffect effect) {
        plan.receivedEffect(this);
        Ending selected = ending;
        String suffix = selected == Ending.BOTH ? "" : ", on " + selected.name().toLowerCase(Locale.ROOT);
        return faults.add(
                "transactional id " + transactionalId + suffix + ", " + trigger + ": " + description,
                trigger,
                next -> next.step() == step
                        && SelectionBuilder.matches(next.transactionalId(), transactionalId)
                        && selected.includes(next.commit()),
                effect);
    }

    private TransactionFault only(Ending next) {
        if (ending != Ending.BOTH) {
            throw new IllegalStateException(
                    "call only one of committing and aborting; without them, the fault applies to both");
        }
        ending = next;
        return this;
    }

    private TransactionFault trigger(Trigger next) {
        if (triggerChosen) {
            throw trigger.alreadyChosen();
        }
        triggerChosen = true;
        trigger = next;
        return this;
    }
}
