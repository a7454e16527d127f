package io.github.kafkatxn.cluster.junit;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Starts a cluster for each test. {@link WithKafka} uses this extension. Register it yourself if the annotation does
 * not have the settings that you need:
 *
 * <pre>{@code
 * @RegisterExtension
 * final KafkaExtension kafka = KafkaExtension.with(
 *         ClusterSettings.builder().nodes(3).maxVersion(ApiKey.WRITE_TXN_MARKERS, 1).build());
 * }</pre>
 *
 * <p>Tests can have a parameter of type {@link ReferenceCluster}, and one of type {@link ManualClock} if the settings
 * contain a clock. {@link #cluster()} returns the same cluster, but does not work if tests run in parallel.
 */
public final class KafkaExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(KafkaExtension.class);

    private final Function<ExtensionContext, Running> starter;
    private volatile Optional<ReferenceCluster> current = Optional.empty();

    private record Running(ReferenceCluster cluster, Optional<ManualClock> clock) {
        static Running of(ClusterSettings settings) {
            return new Running(ReferenceCluster.start(settings), settings.clock());
        }
    }

    /** JUnit calls this constructor. The settings come from {@link WithKafka}. */
    KafkaExtension() {
        this.starter = KafkaExtension::startAsAnnotated;
    }

    private KafkaExtension(ClusterSettings settings) {
        this.starter = _ -> Running.of(settings);
    }

    /**
     * Creates an extension that starts a cluster with these settings for each test.
     *
     * @param settings the settings of the clusters
     * @return the extension
     */
    public static KafkaExtension with(ClusterSettings settings) {
        return new KafkaExtension(settings);
    }

    /** {@return the cluster of the current test} */
    public ReferenceCluster cluster() {
        return current.orElseThrow(
                () -> new IllegalStateException("there is no cluster: it exists only while a test runs"));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        Running running = starter.apply(context);
        context.getStore(NAMESPACE).put(this, running);
        current = Optional.of(running.cluster());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Running running = context.getStore(NAMESPACE).remove(this, Running.class);
        current = Optional.empty();
        if (running == null) {
            return;
        }
        try (ReferenceCluster cluster = running.cluster()) {
            if (context.getExecutionException().isEmpty()) {
                cluster.faults().verifyUsed();
            }
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == ReferenceCluster.class || type == ManualClock.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Running running = context.getStore(NAMESPACE).get(this, Running.class);
        if (running == null) {
            throw new ParameterResolutionException("each test has its own cluster: use this parameter only in test,"
                    + " @BeforeEach and @AfterEach methods, not in constructors, @BeforeAll or @AfterAll");
        }
        if (parameter.getParameter().getType() == ReferenceCluster.class) {
            return running.cluster();
        }
        return running.clock()
                .orElseThrow(() -> new ParameterResolutionException(
                        "for a ManualClock, use @WithKafka(manualClock = true) or set a clock in ClusterSettings"));
    }

    private static Running startAsAnnotated(ExtensionContext context) {
        return Running.of(AnnotatedSettings.of(annotation(context)));
    }

    /** Searches the test method first, then its class, then the enclosing classes. */
    private static WithKafka annotation(ExtensionContext context) {
        Optional<WithKafka> found = AnnotationSupport.findAnnotation(context.getElement(), WithKafka.class);
        for (Optional<ExtensionContext> around = context.getParent();
                found.isEmpty() && around.isPresent();
                around = around.flatMap(ExtensionContext::getParent)) {
            found = AnnotationSupport.findAnnotation(around.flatMap(ExtensionContext::getElement), WithKafka.class);
        }
        return found.orElseThrow(() -> new IllegalStateException(
                "KafkaExtension found no @WithKafka: add the annotation, or use KafkaExtension.with(settings)"));
    }
}
