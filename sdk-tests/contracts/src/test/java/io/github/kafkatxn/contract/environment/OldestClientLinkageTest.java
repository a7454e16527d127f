package io.github.kafkatxn.contract.environment;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.kafkatxn.cluster.ClientLoader;
import io.github.kafkatxn.producer.ProducerSettings;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The SDK is compiled with the newest kafka-clients. This test finds classes and members that the SDK uses and the
 * oldest supported version does not have, also in code that the contracts do not call.
 */
@Tag("exhaustive")
class OldestClientLinkageTest {
    /** The SDK uses these only after it has found out that the client is new enough. */
    private static final Set<String> GUARDED = Set.of(
            // Share groups need 4.2.
            "AcknowledgeType.RENEW",
            "ShareConsumer.acknowledge",
            "ShareConsumer.acquisitionLockTimeoutMs",
            "ShareFetch.hasRenewals",
            "ShareInFlightBatch.<init>",
            "ShareInFlightBatch.getException",
            "ShareInFlightBatch.setException",
            "org.apache.kafka.clients.consumer.internals.ShareInFlightBatchException",
            "ListShareGroupOffsetsResult.partitionsToOffsetInfo",
            "org.apache.kafka.clients.admin.SharePartitionOffsetInfo",
            // Topic ids need 4.4.
            "TxnOffsetCommitRequestTopic.setTopicId",
            "TxnOffsetCommitResponseTopic.topicId");

    @Test
    void theOldestClientHasAllMembersThatTheSdkUses() throws Exception {
        Set<String> missing = new TreeSet<>();
        try (ClientLoader oldest = ClientLoader.ofOldestVersion()) {
            for (JavaClass type : new ClassFileImporter()
                    .importUrl(ProducerSettings.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation())) {
                type.getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                        .filter(OldestClientLinkageTest::isOfClient)
                        .filter(used -> oldest.getResource(used.getName().replace('.', '/') + ".class") == null)
                        .forEach(used -> missing.add(used.getName()));
                for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                    AccessTarget used = access.getTarget();
                    if (isOfClient(used.getOwner())
                            && !missing.contains(used.getOwner().getName())
                            && !members(oldest.loadClass(used.getOwner().getName()))
                                    .contains(signature(used))) {
                        missing.add(used.getOwner().getSimpleName() + "." + used.getName());
                    }
                }
            }
        }

        assertThat(missing).isEqualTo(GUARDED);
    }

    private static boolean isOfClient(JavaClass type) {
        return type.getName().startsWith("org.apache.kafka.");
    }

    private static String signature(AccessTarget used) {
        return used instanceof CodeUnitAccessTarget method
                ? signature(
                        method.getName(),
                        method.getRawParameterTypes().stream()
                                .map(JavaClass::getName)
                                .toList(),
                        method.getRawReturnType().getName())
                : used.getName();
    }

    private static String signature(String name, List<String> parameters, String result) {
        return name + parameters + result;
    }

    private static Set<String> members(Class<?> type) {
        Set<String> members = new HashSet<>();
        for (Class<?> c = type; c != null; c = c.getSuperclass()) {
            Arrays.stream(c.getDeclaredFields()).forEach(field -> members.add(field.getName()));
            Arrays.stream(c.getDeclaredMethods())
                    .forEach(method -> members.add(signature(
                            method.getName(),
                            names(method.getParameterTypes()),
                            method.getReturnType().getName())));
            Arrays.stream(c.getInterfaces()).forEach(parent -> members.addAll(members(parent)));
        }
        Arrays.stream(type.getDeclaredConstructors())
                .forEach(constructor ->
                        members.add(signature("<init>", names(constructor.getParameterTypes()), "void")));
        return members;
    }

    private static List<String> names(Class<?>[] types) {
        return Arrays.stream(types).map(Class::getName).toList();
    }
}
