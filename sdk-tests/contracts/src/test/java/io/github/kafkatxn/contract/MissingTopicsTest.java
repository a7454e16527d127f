package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MissingTopicsTest {

    @Nested
    class OnReferenceCluster extends MissingTopicsContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.start(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }

        @Test
        @Tag("exhaustive")
        void earlierWaitsDoNotShortenTheWaitForAnOutputTopic() throws InterruptedException {
            Topics topics = topicsWithout(Missing.OUTPUT);
            Topic<String, String> audit = strings(unique("audit"));
            AtomicBoolean outage = new AtomicBoolean(true);
            AtomicInteger attemptsAfterOutage = new AtomicInteger();
            ProcessorEvents events = new ProcessorEvents();
            feed(topics, 0, 1);
            Processor processor = start(withDefaults(topics).listener(events).on(topics.input(), (record, outputs) -> {
                outputs.send(audit, record.key(), record.value());
                if (outage.get()) {
                    throw new OutageException("the service is unavailable");
                }
                attemptsAfterOutage.incrementAndGet();
                topics.copy().transform(record, outputs);
            }));
            eventually("the wait for the first topic")
                    .until(() -> !events.outages().isEmpty());
            probe().createTopic(audit.name(), 1);
            takeTime(Duration.ofMinutes(1));

            outage.set(false);
            eventually("a second attempt, or a stop")
                    .until(() -> attemptsAfterOutage.get() > 1
                            || processor.stopReason().isPresent());
            probe().createTopic(topics.out(), 1);

            assertThat(processor.stopReason()).isEmpty();
            assertCopied(topics);
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafka extends MissingTopicsContract {
        private final KafkaTarget target = ApacheKafkaTarget.shared(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }
}
