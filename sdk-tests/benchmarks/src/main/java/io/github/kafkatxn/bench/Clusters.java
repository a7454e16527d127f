package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.apache.ApacheKafkaSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Keeps a cluster running from one comparison to the next, so that it warms up sooner. One runs at a time. */
final class Clusters implements AutoCloseable {
    /** The JIT compilers of the clients and of the brokers are busy this long. */
    private static final Duration WARM_UP = Duration.ofSeconds(Integer.getInteger("bench.warmUp", 75));

    enum Kind {
        /** Its relay adds a round trip of 20 ms for the clients that use it. */
        ONE_BROKER,
        THREE_BROKERS,
        /** Three brokers with a round trip of 2 ms between them, and to the clients that use the relay. */
        ZONES
    }

    private @Nullable Broker running;
    private @Nullable Kind kind;
    private @Nullable Broker warm;

    Broker of(Kind wanted) {
        if (running == null || kind != wanted) {
            stop();
            kind = wanted;
            running = start(wanted);
        }
        return running;
    }

    private static Broker start(Kind kind) {
        return switch (kind) {
            case ONE_BROKER -> {
                ApacheKafka kafka = settings().relayed().start();
                kafka.relay().roundTrip(Duration.ofMillis(20));
                yield Broker.relayed(kafka);
            }
            case THREE_BROKERS -> Broker.of(settings().brokers(3).start());
            case ZONES ->
                Broker.relayed(settings().brokers(3).zones(Duration.ofMillis(2)).start());
        };
    }

    /** The operating system sizes the socket buffers, and the controller does not fence a broker that is only busy. */
    private static ApacheKafkaSettings.Builder settings() {
        return Broker.settings()
                .longBrokerSessionTimeout()
                .brokerProperty("socket.send.buffer.bytes", "-1")
                .brokerProperty("socket.receive.buffer.bytes", "-1");
    }

    /** Another benchmark runs other code, so the running cluster needs a new warm-up. */
    void nextBenchmark() {
        warm = null;
    }

    /** {@return how long the next comparison must warm up the running cluster} */
    Duration warmUp() {
        boolean isWarm = warm == running;
        warm = running;
        return isWarm ? Duration.ZERO : WARM_UP;
    }

    @Override
    public void close() {
        stop();
    }

    /** Frees the machine for a benchmark that has its own cluster. */
    void stop() {
        Broker broker = running;
        running = null;
        if (broker != null) {
            broker.close();
        }
    }
}
