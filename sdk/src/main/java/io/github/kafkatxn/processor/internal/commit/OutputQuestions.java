package io.github.kafkatxn.processor.internal.commit;

import io.github.kafkatxn.processor.internal.cluster.OutputTopics;
import io.github.kafkatxn.processor.internal.cluster.TopicLimits;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.CommitFact;
import io.github.kafkatxn.processor.internal.core.CommitStep.CheckLimits;
import io.github.kafkatxn.processor.internal.core.CommitStep.CountPartitions;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Asks the brokers about the output topics of a transaction that has failed. */
public final class OutputQuestions {
    private final OutputTopics outputTopics;
    private final TopicLimits topicLimits;

    public OutputQuestions(OutputTopics outputTopics, TopicLimits topicLimits) {
        this.outputTopics = outputTopics;
        this.topicLimits = topicLimits;
    }

    CommitFact.PartitionCounts countPartitions(CountPartitions step) {
        Map<String, Integer> counts = new HashMap<>();
        for (String topic : step.topics()) {
            outputTopics.refresh(topic).ifPresent(count -> counts.put(topic, count));
        }
        return new CommitFact.PartitionCounts(counts);
    }

    CommitFact.Violations checkLimits(CheckLimits step) {
        step.topics().forEach(topicLimits::rejectedByBroker);
        Map<BufferedRecord, Throwable> violations = new LinkedHashMap<>();
        for (BufferedRecord record : step.records()) {
            RuntimeException violation =
                    topicLimits.violation(record, record.result().outputs());
            if (violation != null) {
                violations.put(record, violation);
            }
        }
        return new CommitFact.Violations(violations);
    }
}
