package io.github.kafkatxn.contract.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.contract.support.SmallJvm;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.internal.offsets.StableOffsets;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** The name of each broker has two addresses, and the first is broken. Only a new JVM can have such a name. */
enum TwoAddresses {
    CLOSES_CONNECTIONS,
    DROPS_PACKETS;

    private static final String HOST = "twin.test";
    private static final String FIRST = "127.0.0.2";

    /** Keeps sockets from the garbage collector, which would close them. */
    private static final List<Closeable> SOCKETS = new ArrayList<>();

    void assertSurvived(String servers, Path folder) throws IOException, InterruptedException {
        assumeTrue(hasSecondLoopbackAddress(), FIRST + " is no address of this machine");
        Path hosts = Files.writeString(
                folder.resolve("hosts"), "%s %s\n127.0.0.1 %s localhost\n".formatted(FIRST, HOST, HOST));
        Process jvm = SmallJvm.start(512, TwoAddresses.class, hosts.toString(), name(), servers);
        try {
            String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            System.out.print(output);
            assertThat(jvm.waitFor()).as(output).isZero();
        } finally {
            jvm.destroyForcibly();
        }
    }

    private static boolean hasSecondLoopbackAddress() {
        try (var socket = new ServerSocket(0, 1, first())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    public static void main(String[] arguments) throws IOException {
        System.setProperty("jdk.net.hosts.file", arguments[0]);
        try (Services services = new Services(arguments[2], HOST)) {
            valueOf(arguments[1]).run(services);
        }
    }

    private void run(Services services) throws IOException {
        for (Service service : services.all) {
            if (service.kind == ServiceKind.SHARE_PRODUCER) {
                // createStrict waits 10 s, and its admin client tries the first address of each broker first.
                service.properties.put("socket.connection.setup.timeout.ms", 2_000);
            }
            for (MisroutingProxy.Address second : service.proxy.advertised()) {
                if (this == CLOSES_CONNECTIONS) {
                    service.proxy.addAddress(first(), second.port()).die();
                } else {
                    dropPackets(second.port());
                    service.timeouts.clear();
                }
            }
        }
        services.start();
        services.commit(4);
        if (this == CLOSES_CONNECTIONS) {
            services.assertUndisturbed();
        }
        services.assertSettled();
        assertCoordinatorAnswers(services.all.get(0));
    }

    /** Each question about a commit in doubt has a new connection, so it always meets the first address. */
    private static void assertCoordinatorAnswers(Service service) {
        var settings = ProducerSettings.builder()
                .properties(service.properties)
                .transactionalId("id")
                .build();
        var partition = new TopicPartition(service.input, 0);
        assertThat(service.proxy.advertised())
                .anySatisfy(address -> assertThatCode(() -> {
                            try (var offsets = new StableOffsets(ClientSettings.of(settings.properties()))) {
                                Node broker = new Node(0, HOST, address.port());
                                assertThat(offsets.fetch(
                                                        broker,
                                                        service.name,
                                                        List.of(partition),
                                                        Deadline.in(Duration.ofSeconds(30)))
                                                .orElseThrow())
                                        .containsKey(partition);
                            }
                        })
                        .doesNotThrowAnyException());
    }

    /** A full backlog drops further connections. */
    private static void dropPackets(int port) throws IOException {
        SOCKETS.add(new ServerSocket(port, 1, first()));
        for (int i = 0; i < 4; i++) {
            SocketChannel filler = SocketChannel.open();
            SOCKETS.add(filler.configureBlocking(false));
            filler.connect(new InetSocketAddress(first(), port));
        }
    }

    private static InetAddress first() throws IOException {
        return InetAddress.getAllByName(FIRST)[0];
    }
}
