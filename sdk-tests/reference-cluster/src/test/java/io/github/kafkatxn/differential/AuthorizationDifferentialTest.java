package io.github.kafkatxn.differential;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.apache.ApacheKafkaSettings;
import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/**
 * Runs the scenarios about ACLs. The guest and the visitor have only the rights that a scenario gives them. The owner
 * is a super user.
 */
@Tag("exhaustive")
class AuthorizationDifferentialTest extends DifferentialTest {
    private static final int MIN_SCENARIOS = 150;
    private static final int TRANSACTION_VERSION = 2;
    private static final String OWNERS_PASSWORD = "owner-secret";
    private static final Map<String, String> PASSWORDS = Map.of(
            ClusterAccess.GUEST,
            "guest-secret",
            AclRequests.VISITOR,
            "visitor-secret",
            AclRequests.OWNER,
            OWNERS_PASSWORD);

    private final ApacheKafka kafka;
    private final ReferenceCluster cluster;

    AuthorizationDifferentialTest() throws Exception {
        super(KnownDifferences.none(), List.of("authorization"), MIN_SCENARIOS);
        ApacheKafkaSettings.Builder settings = ApacheKafka.builder()
                .transactionVersion(TRANSACTION_VERSION)
                .quickStart()
                .longBrokerSessionTimeout()
                .brokerProperty("super.users", "User:admin;User:" + AclRequests.OWNER);
        ClusterSettings.Builder same =
                ReferenceClusterSettings.settings(TRANSACTION_VERSION).superUser(AclRequests.OWNER, OWNERS_PASSWORD);
        PASSWORDS.forEach(settings::user);
        PASSWORDS.forEach(same::user);
        kafka = settings.start();
        cluster = ReferenceCluster.start(same.build());
    }

    @Override
    ClusterAccess apacheKafka() {
        return new ClusterAccess(kafka.adminConfig(), PASSWORDS);
    }

    /** Takes the login of the owner from Apache Kafka, because it is the same for both clusters. */
    @Override
    ClusterAccess referenceCluster() {
        Map<String, Object> admin = new HashMap<>(kafka.clientConfig(AclRequests.OWNER));
        admin.put("bootstrap.servers", cluster.bootstrapServers());
        return new ClusterAccess(admin, PASSWORDS);
    }

    @Override
    void close() {
        cluster.close();
        kafka.close();
    }
}
