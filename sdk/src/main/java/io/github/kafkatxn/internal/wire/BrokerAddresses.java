package io.github.kafkatxn.internal.wire;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.common.Node;

/** Uses the IP addresses of a broker in turn, because some of them may be unreachable. Not thread-safe. */
public final class BrokerAddresses {
    private final HostResolver resolver;
    private final Map<Integer, Integer> attempts = new HashMap<>();

    public BrokerAddresses(HostResolver resolver) {
        this.resolver = resolver;
    }

    /** {@return the address for the next connection} */
    public InetSocketAddress next(Node broker) throws UnknownHostException {
        List<InetAddress> preferred = resolve(broker);
        int attempt = attempts.merge(broker.id(), 1, Integer::sum) - 1;
        return new InetSocketAddress(preferred.get(Math.floorMod(attempt, preferred.size())), broker.port());
    }

    /** {@return how many addresses a client tries in turn; 0 if the DNS does not know the host} */
    int count(Node broker) {
        try {
            return resolve(broker).size();
        } catch (UnknownHostException _) {
            return 0;
        }
    }

    /** Like Kafka's clients, this keeps to the preferred IP version. */
    private List<InetAddress> resolve(Node broker) throws UnknownHostException {
        InetAddress[] all = resolver.resolve(broker.host());
        return Stream.of(all).filter(all[0].getClass()::isInstance).toList();
    }
}
