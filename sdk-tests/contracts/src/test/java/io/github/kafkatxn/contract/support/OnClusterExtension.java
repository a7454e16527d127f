package io.github.kafkatxn.contract.support;

import java.lang.reflect.Field;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/** Gives each {@link KafkaFixture} the cluster that the nearest {@link OnCluster} describes. */
final class OnClusterExtension implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) throws IllegalAccessException {
        if (context.getTestInstance().orElse(null) instanceof KafkaFixture test) {
            test.use(target(context));
        }
    }

    private static KafkaTarget target(ExtensionContext context) throws IllegalAccessException {
        ExtensionContext owner = owner(context);
        Class<?> type = owner.getRequiredTestClass();
        OnCluster on = type.getAnnotation(OnCluster.class);
        refuseUnsupported(on, type);
        return switch (on.value()) {
            case REFERENCE -> startOnce(owner, () -> ReferenceClusterTarget.start(on));
            case APACHE_KAFKA ->
                on.acls()
                        ? startOnce(owner, () -> ApacheKafkaTarget.startWithAcls(on.transactionVersion()))
                        : ApacheKafkaTarget.shared(on.transactionVersion());
            case CONTAINER -> startOnce(owner, ContainerTarget::start);
            case OWN ->
                fieldOf(context.getRequiredTestInstances().findInstance(type).orElseThrow());
        };
    }

    /** {@return the context of the innermost class that has the annotation} */
    private static ExtensionContext owner(ExtensionContext context) {
        for (ExtensionContext each = context;
                each.getTestClass().isPresent();
                each = each.getParent().orElseThrow()) {
            if (each.getRequiredTestClass().isAnnotationPresent(OnCluster.class)) {
                return each;
            }
        }
        throw new ExtensionConfigurationException(context.getRequiredTestClass().getName() + " needs @OnCluster");
    }

    /** Otherwise a test would pass on another cluster than the one that it names. */
    private static void refuseUnsupported(OnCluster on, Class<?> type) {
        boolean usual =
                on.shareVersion() == OnCluster.DEFAULT_SHARE_VERSION && on.nodes() == ReferenceClusterTarget.NODES;
        boolean supported = switch (on.value()) {
            case REFERENCE -> true;
            case APACHE_KAFKA -> usual;
            case CONTAINER, OWN -> usual && !on.acls() && on.transactionVersion() == 2;
        };
        if (!supported) {
            throw new ExtensionConfigurationException(type.getName() + ": " + on.value() + " does not support " + on);
        }
    }

    /** JUnit closes the cluster after the last test of the owner. */
    private static KafkaTarget startOnce(ExtensionContext owner, Supplier<KafkaTarget> start) {
        return owner.getStore(Namespace.create(OnClusterExtension.class))
                .computeIfAbsent(owner.getUniqueId(), id -> start.get(), KafkaTarget.class);
    }

    private static KafkaTarget fieldOf(Object test) throws IllegalAccessException {
        for (Class<?> type = test.getClass(); type != null && type != KafkaFixture.class; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (KafkaTarget.class.isAssignableFrom(field.getType())) {
                    field.setAccessible(true);
                    return (KafkaTarget) field.get(test);
                }
            }
        }
        throw new ExtensionConfigurationException(test.getClass().getName() + " needs a field with its KafkaTarget");
    }
}
