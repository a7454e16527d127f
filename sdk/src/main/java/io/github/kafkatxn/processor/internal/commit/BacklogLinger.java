package io.github.kafkatxn.processor.internal.commit;

import io.github.kafkatxn.internal.client.Linger;
import io.github.kafkatxn.internal.client.ProducerClientListener;
import io.github.kafkatxn.processor.internal.settings.ProducerSetup;
import io.github.kafkatxn.producer.TransactionListener;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.producer.Producer;

/**
 * Lets one producer wait for full record batches during a backlog, or in a share group. The brokers need much less CPU
 * for them. At lower rates the wait would only delay the outputs. For the commit thread of the producer.
 */
final class BacklogLinger implements TransactionListener, ProducerClientListener {
    private static final int BACKLOG_MILLIS = 50;

    private final boolean adapts;
    private IntConsumer lingerMillis = _ -> {};
    private boolean isLong;

    BacklogLinger(boolean adapts) {
        this.adapts = adapts;
    }

    @Override
    public void onClientCreated(Producer<?, ?> client) {
        use(Linger.of(client));
    }

    /** The setter belongs to a new client, which has the usual linger. */
    void use(IntConsumer setter) {
        lingerMillis = setter;
        isLong = false;
    }

    void set(boolean backlog) {
        if (adapts && backlog != isLong) {
            isLong = backlog;
            lingerMillis.accept(backlog ? BACKLOG_MILLIS : ProducerSetup.LINGER_MILLIS);
        }
    }
}
