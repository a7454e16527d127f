package io.github.kafkatxn.differential;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Chooses random requests of three producers, of two groups and of an administrator who creates and deletes topics.
 * Most requests are valid, some are not. Uses the responses to choose the next valid sequence number.
 */
final class RandomSteps {
    static final int PARTITIONS = 3;
    private static final List<String> IDS = List.of("a", "b", "c");
    private static final List<String> GROUPS = List.of("g", "h");
    private static final List<String> TOPICS = List.of("x", "y");

    private final SplittableRandom random;
    private final Map<String, Integer> sequences = new HashMap<>();
    private final Set<String> topics = new HashSet<>();

    RandomSteps(long seed) {
        this.random = new SplittableRandom(seed);
    }

    /** Creates the topics and initializes the producers. */
    List<String> first() {
        List<String> steps = new ArrayList<>();
        TOPICS.forEach(topic -> steps.add(createTopic(topic)));
        IDS.forEach(id -> steps.add("InitProducerId v5 id=" + id));
        return steps;
    }

    /** Returns a random request, and if needed a second one that waits until the first has taken effect. */
    List<String> next() {
        int dice = random.nextInt(100);
        String id = any(IDS);
        if (dice < 34) {
            return List.of(produce(id));
        }
        if (dice < 44) {
            return List.of("AddPartitionsToTxn v" + version(0, 5) + producer(id) + partitions()
                    + sometimes(5, " verifyOnly", ""));
        }
        if (dice < 49) {
            return List.of("AddOffsetsToTxn v" + version(0, 4) + producer(id) + " g=" + any(GROUPS));
        }
        if (dice < 61) {
            int version = version(0, 6);
            return List.of("TxnOffsetCommit v" + version + producer(id) + offset() + (version < 3 ? "" : member()));
        }
        if (dice < 66) {
            return List.of("OffsetCommit v" + version(2, 10) + offset() + member());
        }
        if (dice < 72) {
            int version = version(1, 10);
            return List.of("OffsetFetch v" + version + " g=" + any(GROUPS) + partitions()
                    + (version < 7 ? "" : sometimes(50, " stable", "")) + sometimes(10, " stale", ""));
        }
        if (dice < 89) {
            return List.of(
                    "EndTxn v" + version(0, 5) + producer(id) + sometimes(60, " COMMIT", " ABORT"),
                    "DescribeTransactions v0 settled id=" + id);
        }
        if (dice < 96) {
            return List.of(init(id), "DescribeTransactions v0 settled id=" + id);
        }
        return List.of(topic(any(TOPICS)));
    }

    /** Requests that read the state of all transactions, partitions and groups. */
    List<String> readState() {
        List<String> steps = new ArrayList<>();
        IDS.forEach(id -> steps.add("DescribeTransactions v0 id=" + id));
        for (String topic : TOPICS) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                String place = " topic=" + topic + " p" + partition;
                steps.add("DescribeProducers v0" + place);
                steps.add("EndOffsets v8" + place);
                steps.add("Fetch v" + version(4, 18) + place + " records" + sometimes(50, " uncommitted", ""));
            }
            for (String group : GROUPS) {
                steps.add("OffsetFetch v" + version(7, 10) + " g=" + group + " topic=" + topic + " p0,1,2"
                        + sometimes(50, " stable", ""));
            }
        }
        return steps;
    }

    /** Remembers the topics and sequence numbers that the next requests need. */
    void received(Step step, String response) {
        String topic = step.text("topic", "topic");
        switch (step.type().name()) {
            case "CreateTopicAndWait" -> topics.add(topic);
            case "DeleteTopicAndWait" -> {
                topics.remove(topic);
                sequences.keySet().removeIf(key -> key.contains(topic));
            }
            case "InitProducerId" -> resetSequences(step, response);
            case "EndTxn" -> {
                if (step.version() == 5) {
                    resetSequences(step, response);
                }
            }
            case "Produce" -> {
                if (response.startsWith("NONE") && step.value("s").isPresent()) {
                    sequences.put(
                            key(step.text("id", "t"), topic, step.partitions().get(0)),
                            step.number("s", 0) + step.number("n", 1));
                }
            }
            default -> {
                // The next requests do not depend on it.
            }
        }
    }

    /** A producer starts each new epoch with sequence 0. */
    private void resetSequences(Step step, String response) {
        if (response.startsWith("NONE ")) {
            sequences.keySet().removeIf(key -> key.startsWith(step.text("id", "t") + " "));
        }
    }

    private String produce(String id) {
        String topic = any(TOPICS);
        int partition = random.nextInt(PARTITIONS);
        String place = " topic=" + topic + " p" + partition + sometimes(20, " n" + (1 + random.nextInt(3)), "")
                + sometimes(4, " stale", "");
        int version = version(3, 13);
        if (likely(3)) {
            return "Produce v" + version + " plain" + place;
        }
        int next = sequences.getOrDefault(key(id, topic, partition), 0);
        int sequence = Math.max(0, likely(85) ? next : next + random.nextInt(4) - 2);
        // Uses the current epoch. With a later epoch, the partition would accept this batch and then refuse every
        // marker of the transaction.
        return likely(4)
                ? "Produce v" + version + " id=" + id + " pid=of-" + id + " idempotent s" + sequence + place
                : "Produce v" + version + producer(id) + " s" + sequence + place;
    }

    private String init(String id) {
        return "InitProducerId v" + version(3, 5) + (likely(50) ? " id=" + id : currentProducer(id))
                + sometimes(5, " timeout=0", "");
    }

    private String currentProducer(String id) {
        return " id=" + id + " pid=of-" + (likely(90) ? id : any(IDS)) + " e=" + epoch();
    }

    private String topic(String topic) {
        return topics.contains(topic)
                ? "DeleteTopicAndWait v6 topic=" + topic + " partitions=" + PARTITIONS + " groups="
                        + String.join(",", GROUPS)
                : createTopic(topic);
    }

    private static String createTopic(String topic) {
        return "CreateTopicAndWait v7 topic=" + topic + " partitions=" + PARTITIONS;
    }

    /** Usually the current producer id and epoch of the transactional id. */
    private String producer(String id) {
        return " id=" + (likely(97) ? id : "unknown")
                + sometimes(4, " pid=of-" + any(IDS), " pid=of-" + id)
                + sometimes(90, "", " e=" + epoch());
    }

    private String epoch() {
        return likely(60) ? "last" : likely(50) ? "last-1" : likely(50) ? "last+1" : "0";
    }

    private String offset() {
        return " g=" + any(GROUPS) + partitions() + " offset=" + random.nextInt(100) + sometimes(5, " stale", "");
    }

    private String member() {
        return sometimes(5, " gen=" + random.nextInt(3) + " member=m", "");
    }

    private String partitions() {
        String partitions = likely(70) ? "" + random.nextInt(PARTITIONS) : likely(80) ? "0,1" : "1,99";
        return " topic=" + any(TOPICS) + " p" + partitions;
    }

    private int version(int oldest, int newest) {
        return likely(40) ? newest : random.nextInt(oldest, newest + 1);
    }

    private boolean likely(int percent) {
        return random.nextInt(100) < percent;
    }

    private String sometimes(int percent, String word, String otherwise) {
        return likely(percent) ? word : otherwise;
    }

    private String any(List<String> from) {
        return from.get(random.nextInt(from.size()));
    }

    private static String key(String id, String topic, int partition) {
        return id + " " + topic + " " + partition;
    }
}
