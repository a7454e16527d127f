package io.github.kafkatxn.contract.environment;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.kafkatxn.cluster.ClientLoader;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.producer.ProducerSettings;
import java.net.URL;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The SDK is compiled with new versions of its libraries. This test finds classes and members that the SDK uses and the
 * {@link OldestVersions} do not have, also in code that the contracts do not call.
 */
@Tag("exhaustive")
class OldestLinkageTest {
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

    /** The JDK, the SDK, and annotations that only the compiler reads. */
    private static final Pattern NO_LIBRARY =
            Pattern.compile("javax?\\.|io\\.github\\.kafkatxn\\.|com\\.google\\.errorprone\\.");

    @Test
    void theOldestVersionsHaveAllMembersThatTheSdkUses() throws Exception {
        Set<String> missing = new TreeSet<>();
        try (ClientLoader oldest = ClientLoader.with(OldestVersions.jars())) {
            for (JavaClass type : new ClassFileImporter()
                    .importUrls(List.of(moduleOf(ProducerSettings.class), moduleOf(JdbcTransform.class)))) {
                type.getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                        .filter(OldestLinkageTest::isOfLibrary)
                        .filter(used -> oldest.getResource(used.getName().replace('.', '/') + ".class") == null)
                        .forEach(used -> missing.add(used.getName()));
                for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                    AccessTarget used = access.getTarget();
                    if (isOfLibrary(used.getOwner())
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

    private static boolean isOfLibrary(JavaClass type) {
        return !type.isPrimitive()
                && !type.isArray()
                && !NO_LIBRARY.matcher(type.getName()).lookingAt();
    }

    private static URL moduleOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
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
        // The compiler names an interface as the owner of the methods that it has from Object.
        Set<String> members = type.isInterface() ? members(Object.class) : new HashSet<>();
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
