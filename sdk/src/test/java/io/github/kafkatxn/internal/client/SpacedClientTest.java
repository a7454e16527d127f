package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Calls the client as the I/O thread of a producer does. The network and the clock are simulated. */
class SpacedClientTest {
    private static final Node BROKER = new Node(0, "broker", 9092);
    private static final int REQUEST_TIMEOUT = 1_234;
    private static final long LONG_POLL = 10_000;

    private final List<ClientRequest> inFlight = new ArrayList<>();
    private final List<ClientResponse> arrived = new ArrayList<>();
    private final KafkaClient network = network();
    private SpacedClient client = new SpacedClient(network, true, this::now);
    private long nanos;
    private long lastPollTimeout;
    private short endVersion = 5;
    private Errors endError = Errors.NONE;

    @Test
    void aLeaderIsNotReadyDuringThePauseAndThePollEndsWithIt() {
        heldTransactions(5);

        assertThat(client.ready(BROKER, 0)).isFalse();
        client.poll(LONG_POLL, 0);

        assertThat(lastPollTimeout).isEqualTo(6);
        pass(6);
        assertThat(client.ready(BROKER, 0)).isTrue();
        client.poll(LONG_POLL, 0);
        assertThat(lastPollTimeout).isEqualTo(LONG_POLL);
    }

    @Test
    void aRequestThatIsBuiltLeavesAtOnceAlsoDuringThePause() {
        heldTransactions(5);
        assertThat(client.ready(BROKER, 0)).isFalse();

        ClientRequest request = send(produce());

        assertThat(inFlight).containsExactly(request);
    }

    @Test
    void nothingWaitsWithTransactionVersion1() {
        endVersion = 4;

        heldTransactions(5);

        assertThat(client.ready(BROKER, 0)).isTrue();
    }

    @Test
    void aRefusedEndBeginsNoPause() {
        heldTransactions(4);
        endError = Errors.CONCURRENT_TRANSACTIONS;

        heldTransactions(1);

        assertThat(client.ready(BROKER, 0)).isTrue();
    }

    @Test
    void aSilentWakeUpHasTheRequestTimeoutLeavesRoomAndDelaysNoClose() {
        heldTransactions(7);

        pollFor(20);

        assertThat(inFlight).singleElement().satisfies(wakeUp -> {
            assertThat(wakeUp.apiKey()).isEqualTo(ApiKeys.METADATA);
            assertThat(wakeUp.requestTimeoutMs()).isEqualTo(REQUEST_TIMEOUT);
        });
        assertThat(client.inFlightRequestCount()).isZero();
        assertThat(client.hasInFlightRequests()).isFalse();
        send(produce());
        assertThat(client.inFlightRequestCount()).isOne();
    }

    @Test
    void theSecondWakeUpFollowsTheResponseToTheFirst() {
        heldTransactions(7);
        pollFor(3);

        respond(inFlight.get(0), null);
        assertThat(client.inFlightRequestCount()).isZero();
        pollFor(3);

        assertThat(inFlight).extracting(ClientRequest::apiKey).containsExactly(ApiKeys.METADATA);
    }

    @Test
    void aConnectionForOneRequestGetsNoWakeUp() {
        client = new SpacedClient(network, false, this::now);
        heldTransactions(7);
        assertThat(client.ready(BROKER, 0)).isFalse();

        pollFor(20);

        assertThat(inFlight).isEmpty();
    }

    @Test
    void afterALinkageErrorEachRequestStillLeavesAndNothingWaits() {
        heldTransactions(5);
        pass(20);
        assertThat(client.ready(BROKER, 0)).isTrue();

        ClientRequest request = send(new AbstractRequest.Builder<ProduceRequest>(ApiKeys.PRODUCE) {
            @Override
            public ProduceRequest build(short version) {
                throw new NoSuchMethodError("of a later kafka-clients");
            }
        });

        assertThat(inFlight).containsExactly(request);
        heldTransactions(1);
        assertThat(client.ready(BROKER, 0)).isTrue();
    }

    /** The leader holds each request. The waits begin after five transactions, and the wake-ups after seven. */
    private void heldTransactions(int count) {
        for (int i = 0; i < count; i++) {
            while (!client.ready(BROKER, 0)) {
                pass(1);
            }
            ClientRequest records = send(produce());
            pass(22);
            respond(records, null);
            assertThat(client.isReady(BROKER, 0)).isTrue();
            ClientRequest end = send(new EndTxnRequest.Builder(new EndTxnRequestData(), true));
            pass(1);
            respond(end, new EndTxnResponse(new EndTxnResponseData().setErrorCode(endError.code())));
        }
    }

    private static AbstractRequest.Builder<?> produce() {
        return ProduceRequest.builder(new ProduceRequestData());
    }

    private ClientRequest send(AbstractRequest.Builder<?> builder) {
        ClientRequest request = client.newClientRequest(BROKER.idString(), builder, 0, true, REQUEST_TIMEOUT, r -> {});
        client.send(request, 0);
        return request;
    }

    private void respond(ClientRequest request, @Nullable AbstractResponse body) {
        inFlight.remove(request);
        var header = request.makeHeader(endVersion);
        arrived.add(new ClientResponse(header, request.callback(), BROKER.idString(), 0, 0, false, null, null, body));
        client.poll(0, 0);
    }

    private void pollFor(int millis) {
        for (int i = 0; i < millis; i++) {
            pass(1);
            client.poll(0, 0);
        }
    }

    private void pass(int millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private long now() {
        return nanos;
    }

    private KafkaClient network() {
        return (KafkaClient) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {KafkaClient.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "ready", "isReady" -> true;
                    case "inFlightRequestCount" -> inFlight.size();
                    case "send" -> inFlight.add((ClientRequest) args[0]);
                    case "poll" -> poll((long) args[0]);
                    case "newClientRequest" ->
                        new ClientRequest(
                                (String) args[0],
                                (AbstractRequest.Builder<?>) args[1],
                                0,
                                "client",
                                0,
                                true,
                                (int) args[4],
                                (RequestCompletionHandler) args[5]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    private List<ClientResponse> poll(long timeout) {
        lastPollTimeout = timeout;
        List<ClientResponse> responses = List.copyOf(arrived);
        arrived.clear();
        responses.forEach(ClientResponse::onComplete);
        return responses;
    }
}
