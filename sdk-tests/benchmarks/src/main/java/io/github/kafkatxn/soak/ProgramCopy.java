package io.github.kafkatxn.soak;

import java.util.stream.IntStream;

/**
 * One copy of a program, with its own group and topics. Copies with the same number have the same coordinators, leaders
 * and replicas, so a fault meets a program and its control alike.
 */
record ProgramCopy(SoakProgram program, int number) {
    static final int COORDINATOR_PARTITIONS = 4;

    /** {@return the id of the group, with which all other names of this copy begin} */
    String name() {
        return atCoordinator("soak-" + program + "-" + number, number);
    }

    /** Some numbers get the same partition as for the group, and some another one. */
    String transactionalId(String instance) {
        return atCoordinator(name() + "-" + instance, number + number / 2);
    }

    /** {@return the topic of the orders, or of the checkpoints of an import} */
    String input() {
        return name() + "-in";
    }

    String output() {
        return name() + "-out";
    }

    String retries() {
        return name() + "-retries";
    }

    String replays() {
        return name() + "-replays";
    }

    String deadLetters() {
        return name() + "-dead";
    }

    /** Appends the first number with which Kafka maps the id to this partition of a coordinator's topic. */
    private static String atCoordinator(String prefix, int partition) {
        return IntStream.iterate(0, suffix -> suffix + 1)
                .mapToObj(suffix -> prefix + "-" + suffix)
                .filter(id -> Math.abs(id.hashCode() % COORDINATOR_PARTITIONS) == partition % COORDINATOR_PARTITIONS)
                .findFirst()
                .orElseThrow();
    }
}
