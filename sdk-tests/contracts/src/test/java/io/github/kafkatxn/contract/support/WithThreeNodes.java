package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.cluster.junit.WithKafka;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** As {@link WithKafka}, with a cluster whose topics have three replicas, as in production. */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@WithKafka(nodes = 3, properties = WithThreeNodes.REPLICAS)
public @interface WithThreeNodes {
    /** For a {@link WithKafka} with three nodes and further settings. */
    String REPLICAS = "default.replication.factor=3";
}
