package io.github.kafkatxn.processor.internal.ledger.core;

import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.End;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Fault;
import java.util.Set;

/** The protocol, and versions of it that lack one rule. These ignore an answer of the view, or give it wrong input. */
enum Variant {
    ALL_RULES(End.FINISHED),
    NO_LEDGER(End.DUPLICATE),
    CHECK_ONLY_BEFORE_THE_CLAIM(End.DUPLICATE),
    IGNORE_OPEN_CLAIMS(End.DUPLICATE),
    ONLY_REDELIVERIES_CHECK_AND_FENCE(End.DUPLICATE),
    THE_SAME_WITHOUT_NEW_LEADERS(End.DUPLICATE, Fault.NEW_LEADER, Fault.RESET, Fault.DELETED_CLAIMS),
    TRUST_THE_PRODUCER_ABOUT_ABORTS(End.DUPLICATE),
    IGNORE_THE_FLOOR(End.DUPLICATE),
    DECIDE_WITH_AN_INCOMPLETE_VIEW(End.DUPLICATE, Fault.RESET, Fault.DELETED_CLAIMS),
    FLOOR_ONLY_FROM_THE_BROKER(End.DUPLICATE, Fault.RESET, Fault.DELETED_CLAIMS),
    CUT_FROM_AN_INCOMPLETE_VIEW(End.DUPLICATE),
    CUT_ABOVE_THE_FLOOR(End.DUPLICATE),
    ACCEPT_ON_ANY_CLAIM(End.LOSS),
    ACCEPT_BELOW_THE_FLOOR(End.LOSS),
    WAIT_IN_THE_TRANSACTION(End.STUCK);

    final End expected;

    /** The faults that the variant does not need for its failure. */
    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    final Set<Fault> excluded;

    Variant(End expected, Fault... excluded) {
        this.expected = expected;
        this.excluded = Set.of(excluded);
    }

    /** {@return where the search for a failing seed begins} Some failures are rare, so this saves seconds. */
    long firstSeed() {
        return switch (this) {
            case DECIDE_WITH_AN_INCOMPLETE_VIEW -> 8_500;
            case CUT_FROM_AN_INCOMPLETE_VIEW -> 6_200;
            case ACCEPT_BELOW_THE_FLOOR -> 1_900;
            default -> 0;
        };
    }
}
