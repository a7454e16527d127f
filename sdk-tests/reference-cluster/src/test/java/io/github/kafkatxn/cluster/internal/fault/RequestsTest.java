package io.github.kafkatxn.cluster.internal.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import io.github.kafkatxn.cluster.internal.wire.RequestFrame;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

/** The size limits of the request log, and its queries. */
class RequestsTest {
    private final BoundedRequestLog log = new BoundedRequestLog(2, 3, 1000);

    @Test
    void logDropsTheOldestRequestsAboveTheMaximumCount() {
        for (int i = 0; i < 5; i++) {
            add("t" + i, 10);
        }
        assertThat(log.list()).extracting("number").containsExactly(3L, 4L, 5L);
        assertThat(log.forgotten()).isEqualTo(2);
    }

    @Test
    void logDropsTheOldestRequestsAboveTheMaximumSize() {
        add("t0", 900);
        add("t1", 100);
        assertThat(log.list()).hasSize(2);
        add("t2", 1);
        assertThat(log.list()).extracting("number").containsExactly(2L, 3L);
        log.clear();
        add("t3", 999);
        assertThat(log.list()).hasSize(1);
        assertThat(log.forgotten()).isOne();
    }

    @Test
    void onlyTheNewestResponsesKeepTheirRecords() {
        var partition = new FetchResponseData.PartitionData()
                .setHighWatermark(7)
                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(600)));
        var sent = new FetchResponseData()
                .setResponses(
                        List.of(new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition))));
        add("t0", 1).setResponse(sent);
        add("t1", 1).setResponse(sent);

        assertThat(log.list())
                .map(each -> ((FetchResponseData) each.answer().orElseThrow())
                        .responses()
                        .get(0)
                        .partitions()
                        .get(0))
                .allMatch(each -> each.highWatermark() == 7)
                .map(each -> each.records().sizeInBytes())
                .containsExactly(0, 600);
    }

    @Test
    void logFindsRequestsByTheirFields() {
        add("t0", 1);
        RequestLogEntry second = add("t1", 1);

        assertThat(log.on(ApiKey.END_TXN).transactionalId("t1").list()).containsExactly(second);
        assertThat(log.onAny().transactionalId("t1").fromNodes().node(1).count())
                .isOne();
        assertThat(log.onAny().group("g").count()).isZero();
        assertThat(log.on(ApiKey.END_TXN).answered().count()).isZero();
        second.setResponse(new EndTxnResponseData());
        assertThat(log.on(ApiKey.END_TXN).answered().await()).isSameAs(second);
        assertThatThrownBy(() -> log.on(ApiKey.END_TXN).topic("t")).hasMessageContaining("have no topic");
    }

    private RequestLogEntry add(String transactionalId, int size) {
        RequestFrame frame = new RequestFrame(
                MessageFormat.of(ApiKey.END_TXN.id()).orElseThrow(),
                (short) 5,
                1,
                "client",
                new EndTxnRequestData().setTransactionalId(transactionalId));
        return log.add(new ReceivedRequest(1, OptionalInt.of(0), frame, new Controller("c", Map.of()).image()), size);
    }
}
