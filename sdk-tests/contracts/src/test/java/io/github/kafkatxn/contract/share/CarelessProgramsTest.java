package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.ShareRecord.State;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.OnCluster;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * No {@link CarelessProgram} loses or duplicates a job with a strict consumer. The name of the test contains the seed;
 * {@code -Dsimulation.seed=N} repeats it. The Maven profile {@code simulation} draws more programs.
 */
@Tag("exhaustive")
@OnCluster(value = REFERENCE, shareVersion = 3)
class CarelessProgramsTest extends StrictConsumerFixture {
    private static final int PROGRAMS = Integer.getInteger("simulation.share.programs", 40);

    static LongStream seeds() {
        Long seed = Long.getLong("simulation.seed");
        return seed == null ? LongStream.generate(System::nanoTime).limit(PROGRAMS) : LongStream.of(seed);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void eachJobHasItsOutputsOnceOrIsRejectedOrIsStillAvailable(long seed) {
        List<String> twoTopics = List.of(topics.out(), topic("credits", 1));
        CarelessProgram program;
        try (var consumer = consumer()) {
            var jobs = poll(consumer);
            assertThat(jobs).hasSize(JOBS);
            program = new CarelessProgram(seed, cluster().faults(), twoTopics, consumer, jobs, producer());
            try (program) {
                program.run();
            }
        }

        List<Long> available = availableJobs();
        for (String topic : program.outputTopics()) {
            List<String> outputs =
                    cluster().records(topic).stream().map(TopicRecord::value).toList();
            for (int job = 0; job < JOBS; job++) {
                int remaining = Collections.frequency(available, (long) job);
                assertThat(Collections.frequency(outputs, "job " + job) + remaining)
                        .as(
                                "outputs in %s and further deliveries of job %d with -Dsimulation.seed=%d: %s",
                                topic, job, seed, program)
                        .isBetween(program.hasRejected(job) ? 0 : 1, 1);
            }
        }
    }

    /** The leader shows the state only while the group has a member, and only up to the last fetched job. */
    private List<Long> availableJobs() {
        cluster().produce(topics.in(), null, "last");
        try (var next = consumer()) {
            eventually("the last job").pollInSameThread().until(() -> {
                var jobs = poll(next);
                jobs.forEach(job -> next.acknowledge(job, RELEASE));
                next.acknowledgementsForTransaction().orElseThrow(); // The jobs stay acquired.
                return jobs.stream().anyMatch(job -> job.offset() == JOBS);
            });
            return unfinishedJobs();
        }
    }

    private List<Long> unfinishedJobs() {
        return eventually("the markers")
                .until(
                        () -> cluster().shareRecords(topics.group(), topics.partition(0)),
                        jobs -> jobs.stream().noneMatch(job -> job.state() == State.TX_PENDING))
                .stream()
                .filter(job -> job.state() == State.AVAILABLE || job.state() == State.ACQUIRED)
                .map(ShareRecord::offset)
                .toList();
    }
}
