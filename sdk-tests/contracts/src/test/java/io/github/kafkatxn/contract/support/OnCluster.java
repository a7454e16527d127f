package io.github.kafkatxn.contract.support;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Chooses the cluster of a {@link KafkaFixture}. Each annotated class has one cluster. Its nested classes share it,
 * unless they have this annotation too.
 */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface OnCluster {
    /** The cluster keeps its default {@code share.version}. */
    int DEFAULT_SHARE_VERSION = -1;

    enum Kind {
        /** A new reference cluster. */
        REFERENCE,
        /** The Apache Kafka that all tests of a JVM share, or a new one for ACLs. Tag the class {@code exhaustive}. */
        APACHE_KAFKA,
        /** Apache Kafka in a new container. Tag the class {@code docker}. */
        CONTAINER,
        /** A cluster with other settings. The class starts and closes it, and has it in a {@link KafkaTarget} field. */
        OWN
    }

    Kind value();

    /** The nodes of the reference cluster. Each of them has a replica of each topic. */
    int nodes() default ReferenceClusterTarget.NODES;

    /** The level of {@code transaction.version}, for the reference cluster and Apache Kafka. */
    int transactionVersion() default 2;

    /** The level of {@code share.version}, for the reference cluster. Level 3 has KIP-1289. */
    int shareVersion() default DEFAULT_SHARE_VERSION;

    /**
     * Whether the user of the tests has only the permissions that ACLs grant, for the reference cluster and Apache
     * Kafka.
     */
    boolean acls() default false;
}
