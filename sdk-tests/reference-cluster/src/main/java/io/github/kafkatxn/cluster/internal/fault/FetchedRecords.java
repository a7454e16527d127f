package io.github.kafkatxn.cluster.internal.fault;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Removes the records from the oldest logged responses, because they can be copies of the log. Not thread-safe. */
final class FetchedRecords {
    private record Response(RequestLogEntry entry, ApiMessage message, long bytes) {}

    private final Deque<Response> responses = new ArrayDeque<>();
    private final int maxResponses;
    private final long maxBytes;
    private long bytes;

    FetchedRecords(int maxResponses, long maxBytes) {
        this.maxResponses = maxResponses;
        this.maxBytes = maxBytes;
    }

    void add(RequestLogEntry entry, ApiMessage message) {
        long size = Stream.concat(
                        ofFetch(message).map(FetchResponseData.PartitionData::records),
                        ofShareFetch(message).map(ShareFetchResponseData.PartitionData::records))
                .mapToLong(records -> records == null ? 0 : records.sizeInBytes())
                .sum();
        if (size > 0) {
            responses.add(new Response(entry, message, size));
            bytes += size;
        }
        while (bytes > maxBytes || responses.size() > maxResponses) {
            Response oldest = responses.remove();
            bytes -= oldest.bytes;
            // A node may still have to send the original.
            ApiMessage copy = (ApiMessage) oldest.message.duplicate();
            ofFetch(copy).forEach(partition -> partition.setRecords(MemoryRecords.EMPTY));
            ofShareFetch(copy).forEach(partition -> partition.setRecords(MemoryRecords.EMPTY));
            oldest.entry.replaceResponse(copy);
        }
    }

    void clear() {
        responses.clear();
        bytes = 0;
    }

    private static Stream<FetchResponseData.PartitionData> ofFetch(ApiMessage message) {
        return message instanceof FetchResponseData fetch
                ? fetch.responses().stream().flatMap(topic -> topic.partitions().stream())
                : Stream.empty();
    }

    private static Stream<ShareFetchResponseData.PartitionData> ofShareFetch(ApiMessage message) {
        return message instanceof ShareFetchResponseData fetch
                ? fetch.responses().stream().flatMap(topic -> topic.partitions().stream())
                : Stream.empty();
    }
}
