package io.github.kafkatxn.cluster.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a new {@link io.github.kafkatxn.cluster.ReferenceCluster} for each test. Put it on a test class, on a test
 * method or on your own annotation. An annotation on a method overrides the one on its class.
 *
 * <pre>{@code
 * @Test
 * @WithKafka(nodes = 3)
 * void survivesAMovedCoordinator(ReferenceCluster cluster) {
 *     ...
 * }
 * }</pre>
 *
 * <p>Tests, {@code @BeforeEach} and {@code @AfterEach} methods can have the cluster as a parameter. It starts within a
 * few milliseconds and is closed after the test. A test fails if one of its planned faults never happened, or if the
 * cluster does not close. Close your Kafka clients in the test or in an {@code @AfterEach} method. JUnit closes
 * {@code @AutoClose} fields after the cluster, and a consumer then waits 30 seconds.
 *
 * <p>{@link KafkaExtension} accepts settings that this annotation does not have.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(KafkaExtension.class)
public @interface WithKafka {

    /** {@return the number of nodes} */
    int nodes() default 1;

    /** {@return the finalized level of {@code transaction.version}: 0, 1 or 2} */
    int transactionVersion() default 2;

    /** {@return the finalized level of {@code share.version}; 3 adds the acknowledgements of KIP-1289} */
    int shareVersion() default 2;

    /** {@return broker properties for all nodes, each as {@code name=value}} */
    String[] properties() default {};

    /**
     * Limits the versions of API keys on all nodes, like older brokers. To limit a single node, use
     * {@link io.github.kafkatxn.cluster.ClusterSettings.Builder#maxVersion(int,
     * io.github.kafkatxn.cluster.fault.ApiKey, int)}.
     *
     * @return the highest versions, each as {@code KEY:version}, such as {@code END_TXN:4}; {@code KEY:-1} hides the
     *     API key
     */
    String[] maxVersions() default {};

    /**
     * Whether the test moves the clock of the cluster.
     *
     * @return true if tests can have a parameter of type {@link io.github.kafkatxn.cluster.ManualClock}
     */
    boolean manualClock() default false;
}
