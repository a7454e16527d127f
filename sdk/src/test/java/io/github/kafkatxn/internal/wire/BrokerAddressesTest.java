package io.github.kafkatxn.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

class BrokerAddressesTest {
    @Test
    void eachConnectionUsesTheNextAddressOfThePreferredVersion() throws UnknownHostException {
        InetAddress first = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        InetAddress second = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
        InetAddress version6 = InetAddress.getByAddress(new byte[16]);
        BrokerAddresses addresses = new BrokerAddresses(host -> new InetAddress[] {first, version6, second});
        Node broker = new Node(1, "broker", 9092);

        assertThat(List.of(addresses.next(broker), addresses.next(broker), addresses.next(broker)))
                .extracting(InetSocketAddress::getAddress)
                .containsExactly(first, second, first);
    }
}
