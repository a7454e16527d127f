package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.FaultRule;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The nodes that a test has isolated. Thread-safe. */
final class IsolatedNodes {
    private final List<IsolatedNode> nodes = new CopyOnWriteArrayList<>();

    private record IsolatedNode(int node, Rule rule) {}

    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    Rule isolate(int node) {
        Rule rule = new Rule(
                "node " + node + " is isolated",
                true,
                Trigger.EVERY_TIME,
                removed -> nodes.removeIf(isolated -> isolated.rule() == removed));
        nodes.add(new IsolatedNode(node, rule));
        return rule;
    }

    List<FaultRule> rules() {
        return nodes.stream().map(isolated -> (FaultRule) isolated.rule()).toList();
    }

    List<Rule> unused() {
        return nodes.stream().map(IsolatedNode::rule).filter(Rule::isUnused).toList();
    }

    /** Whether the sender or the receiver is isolated; counts as a hit. A node can still send requests to itself. */
    boolean blocks(UnfinishedRequest pending, RequestLogEntry entry) {
        int sender = pending.sender().orElse(-1);
        for (IsolatedNode isolated : nodes) {
            if (sender != pending.node() && (isolated.node() == sender || isolated.node() == pending.node())) {
                isolated.rule().hit();
                entry.setRule(isolated.rule());
                return true;
            }
        }
        return false;
    }
}
