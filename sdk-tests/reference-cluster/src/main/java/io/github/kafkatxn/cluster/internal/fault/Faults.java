package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.RequestLog;
import io.github.kafkatxn.cluster.fault.TransactionFault;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.txn.TransactionSteps;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The fault rules of a cluster and its request log. Thread-safe: tests add rules while the nodes apply them. */
public final class Faults implements FaultPlan, RequestInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(Faults.class);

    private final List<RequestRule> rules = new CopyOnWriteArrayList<>();
    private final List<AssertionError> failures = new CopyOnWriteArrayList<>();

    /** Faults that the test has begun to describe, but has not given an effect. */
    private final Map<Object, String> withoutEffect = new ConcurrentHashMap<>();

    private final IsolatedNodes isolatedNodes = new IsolatedNodes();
    private final CoordinatorFaults coordinatorFaults = new CoordinatorFaults();
    private final BoundedRequestLog requests;
    private final int nodes;
    private final Supplier<ClusterImage> image;

    /**
     * Creates a plan without rules.
     *
     * @param nodes the number of nodes in the cluster
     * @param image returns the current cluster image; may block, so no node calls it
     */
    public Faults(int nodes, Supplier<ClusterImage> image) {
        this.nodes = nodes;
        this.image = image;
        this.requests = new BoundedRequestLog(nodes);
    }

    /** {@return the request log} */
    public RequestLog requests() {
        return requests;
    }

    /**
     * Creates the hook that the transaction coordinator of a node calls before its steps.
     *
     * @param loop the event loop of the node
     * @return the hook
     */
    public TransactionSteps steps(EventLoop loop) {
        return coordinatorFaults.hook(loop);
    }

    @Override
    public Fault on(ApiKey key) {
        return expectEffect(new FaultBuilder(this, MessageFormat.of(key.id()), nodes), "on(" + key + ")");
    }

    @Override
    public Fault onAny() {
        return expectEffect(new FaultBuilder(this, Optional.<MessageFormat>empty(), nodes), "onAny()");
    }

    @Override
    public TransactionFault onTransaction(String transactionalId) {
        return expectEffect(
                new TransactionFaultBuilder(this, coordinatorFaults, transactionalId),
                "onTransaction(" + transactionalId + ")");
    }

    private <B> B expectEffect(B builder, String call) {
        withoutEffect.put(builder, call);
        return builder;
    }

    void receivedEffect(Object builder) {
        withoutEffect.remove(builder);
    }

    @Override
    public FaultRule isolateNode(int node) {
        if (node < 0 || node >= nodes) {
            throw new IllegalArgumentException("node " + node + ": it must be from 0 to " + (nodes - 1));
        }
        return isolatedNodes.isolate(node);
    }

    @Override
    public List<FaultRule> rules() {
        List<FaultRule> all = new ArrayList<>(rules);
        all.addAll(coordinatorFaults.rules());
        all.addAll(isolatedNodes.rules());
        return all;
    }

    @Override
    public void clear() {
        rules().forEach(FaultRule::remove);
        failures.clear();
        withoutEffect.clear();
    }

    @Override
    public void verifyUsed() {
        if (!failures.isEmpty()) {
            throw failures.getFirst();
        }
        if (!withoutEffect.isEmpty()) {
            throw new AssertionError("the faults " + withoutEffect.values()
                    + " are incomplete. End each chain of calls with a method that returns a "
                    + "FaultRule, such as dropAfterHandling()");
        }
        List<Rule> unused =
                new ArrayList<>(rules.stream().filter(Rule::isUnused).toList());
        unused.addAll(coordinatorFaults.unused());
        unused.addAll(isolatedNodes.unused());
        if (!unused.isEmpty()) {
            throw new AssertionError(unused.stream()
                    .map(Rule::toString)
                    .collect(Collectors.joining(
                            "\n  ", "these planned faults never happened, so the test does not test them:\n  ", "")));
        }
    }

    ClusterImage imageNow() {
        return image.get();
    }

    RequestRule add(FaultBuilder builder, RequestRule rule) {
        receivedEffect(builder);
        rules.add(rule);
        return rule;
    }

    void drop(Rule removed) {
        rules.removeIf(rule -> rule == removed);
    }

    /**
     * Records that code of the test has thrown on the thread of a node. {@link #verifyUsed()} reports it to the test.
     */
    void reportFailure(String method, Throwable cause) {
        LOG.warn("Code that the test passed to {} has thrown an exception", method, cause);
        failures.add(new AssertionError("code that the test passed to " + method + " has thrown an exception", cause));
    }

    @Override
    public void onRequest(UnfinishedRequest pending) {
        ReceivedRequest received =
                new ReceivedRequest(pending.node(), pending.sender(), pending.request(), pending.image());
        RequestLogEntry entry = requests.add(received, pending.size());
        InterceptedRequest intercepted = new InterceptedRequest(pending, entry, isolatedNodes);
        if (isolatedNodes.blocks(pending, entry)) {
            pending.finish(ResponseAction.CLOSE_CONNECTION);
            return;
        }
        RequestRule rule = matchingRule(received, intercepted);
        if (rule == null) {
            intercepted.handleNormally();
        } else {
            entry.setRule(rule);
            rule.apply(intercepted);
        }
    }

    private @Nullable RequestRule matchingRule(ReceivedRequest received, InterceptedRequest intercepted) {
        RequestRule first = null;
        for (RequestRule rule : rules) {
            if ((rule.observes() || first == null) && selects(rule, received) && rule.countCall()) {
                if (rule.observes()) {
                    rule.apply(intercepted);
                } else {
                    first = rule;
                }
            }
        }
        return first;
    }

    private boolean selects(RequestRule rule, ReceivedRequest received) {
        try {
            return rule.requestFilter().matches(received);
        } catch (RuntimeException | AssertionError e) {
            reportFailure("where (" + rule.description() + ")", e);
            return false;
        }
    }
}
