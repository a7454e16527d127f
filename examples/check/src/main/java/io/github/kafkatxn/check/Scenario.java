package io.github.kafkatxn.check;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The fault of one run.
 *
 * @param request where the fault happens; null if it needs no request
 */
record Scenario(Kind kind, @Nullable Request request) {
    static final Scenario CLEAN = new Scenario(Kind.CLEAN, null);
    static final Scenario SMALL_POLLS = new Scenario(Kind.SMALL_POLLS, null);

    /** The requests that get faults, each with an error that a broker can return for it. */
    private static final Map<ApiKey, Errors> ERRORS = Map.of(
            ApiKey.INIT_PRODUCER_ID, Errors.COORDINATOR_NOT_AVAILABLE,
            ApiKey.ADD_PARTITIONS_TO_TXN, Errors.CONCURRENT_TRANSACTIONS,
            ApiKey.PRODUCE, Errors.TRANSACTION_ABORTABLE,
            ApiKey.ADD_OFFSETS_TO_TXN, Errors.CONCURRENT_TRANSACTIONS,
            ApiKey.TXN_OFFSET_COMMIT, Errors.ILLEGAL_GENERATION,
            ApiKey.OFFSET_COMMIT, Errors.REBALANCE_IN_PROGRESS,
            ApiKey.END_TXN, Errors.NOT_COORDINATOR);

    enum Kind {
        CLEAN,
        /** Has no fault. The inputs arrive one by one, because an application can override {@code max.poll.records}. */
        SMALL_POLLS,
        /** The input ends with a record of an aborted transaction. This is one run. */
        ABORTED_INPUT,
        /** The broker refuses the request with an error that is usual for it. */
        ERROR,
        /** The broker handles the request, and closes the connection. */
        LOST_RESPONSE,
        /**
         * The instance loses the cluster before the broker handles the request. Its session and its transaction expire,
         * and a new instance starts with its name.
         */
        CRASH_BEFORE,
        /**
         * The instance loses the cluster after the broker handles the request. Its session and its transaction expire,
         * and a new instance starts with its name.
         */
        CRASH_AFTER,
        /**
         * The response takes 5 seconds, and {@code max.block.ms} is 2 seconds. If your application sets a longer
         * timeout, exceed it with {@code lateBy}.
         */
        LATE_RESPONSE,
        /** The requests of the instance hang until a second instance has its partitions. */
        ZOMBIE,
        /** The request hangs until a second instance joins. */
        REBALANCE
    }

    /** A request by its number among those with the same API key in a stage. */
    record Request(int stage, ApiKey api, int number) {
        Errors error() {
            return Objects.requireNonNull(ERRORS.get(api));
        }
    }

    /** {@return each fault at each request, the quick ones first} */
    static List<Scenario> all(Collection<Request> requests) {
        List<Scenario> all = new ArrayList<>(List.of(new Scenario(Kind.ABORTED_INPUT, null)));
        for (Kind kind : EnumSet.range(Kind.ERROR, Kind.REBALANCE)) {
            // The last stage has the same requests as the others. Two faults make the application repeat its inputs.
            boolean inLastStage = kind == Kind.ERROR || kind == Kind.CRASH_BEFORE;
            requests.stream()
                    .filter(request -> inLastStage || request.stage() < Workload.STAGES)
                    .forEach(request -> all.add(new Scenario(kind, request)));
        }
        return all;
    }

    static Optional<ApiKey> transactionalKey(LoggedRequest request) {
        return ERRORS.keySet().stream().filter(request::is).findAny();
    }

    String name() {
        return request == null
                ? kind.name()
                : kind + ":stage" + request.stage() + ":" + request.api() + ":" + request.number();
    }
}
