package io.github.kafkatxn.soak;

import static io.github.kafkatxn.soak.PlainPrograms.patiently;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The control of the pool, with as many producers and the same deadline. If the records of a request have not arrived
 * by then, its producer aborts, and the client repeats the request. A commit that ends after the deadline is in doubt.
 */
final class PlainPool {
    static final int PRODUCERS = 4;
    static final Duration DEADLINE = Duration.ofSeconds(30);
    static final Duration CLIENT_BACKOFF = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(PlainPool.class);

    private final SoakInstance instance;
    private final ProgramCopy copy;
    private final BlockingQueue<Slot> idle = new LinkedBlockingQueue<>();

    PlainPool(SoakInstance instance, ProgramCopy copy) {
        this.instance = instance;
        this.copy = copy;
        for (int i = 0; i < PRODUCERS; i++) {
            idle.add(new Slot(copy.transactionalId(instance.name) + "-" + i));
        }
    }

    void serve() throws Exception {
        instance.serveConcurrently(copy, order -> {
            while (instance.isRunning() && !mayHaveCommitted(order)) {
                Thread.sleep(CLIENT_BACKOFF);
            }
        });
    }

    private boolean mayHaveCommitted(int order) throws InterruptedException {
        long deadline = System.nanoTime() + DEADLINE.toNanos();
        Slot slot = idle.poll(DEADLINE.toNanos(), TimeUnit.NANOSECONDS);
        if (slot == null) {
            return false;
        }
        try {
            return slot.mayHaveCommitted(order, deadline);
        } finally {
            idle.add(slot);
        }
    }

    /** A transactional id and its producer. One request at a time uses it. */
    private final class Slot {
        private final String transactionalId;
        private @Nullable KafkaProducer<String, String> current;

        Slot(String transactionalId) {
            this.transactionalId = transactionalId;
        }

        boolean mayHaveCommitted(int order, long deadline) throws InterruptedException {
            boolean commitBegun = false;
            try {
                var producer = initialised();
                producer.beginTransaction();
                var sends = OrderHalf.records(copy.output(), order).stream()
                        .map(producer::send)
                        .toList();
                for (var send : sends) {
                    send.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                }
                commitBegun = true;
                patiently(producer::commitTransaction);
                if (deadline - System.nanoTime() > 0) {
                    instance.committed(copy, order);
                }
            } catch (KafkaException | IllegalStateException | ExecutionException | TimeoutException e) {
                log.warn("Aborting after {}", e.toString());
                abort();
            }
            return commitBegun;
        }

        private KafkaProducer<String, String> initialised() {
            if (current == null) {
                current = PlainPrograms.producer(instance, transactionalId);
                patiently(current::initTransactions);
            }
            return current;
        }

        private void abort() {
            var producer = current;
            if (producer == null) {
                return;
            }
            try {
                patiently(producer::abortTransaction);
            } catch (KafkaException | IllegalStateException e) {
                log.warn("Replacing the producer after {}", e.toString());
                producer.close(Duration.ZERO);
                current = null;
            }
        }
    }
}
