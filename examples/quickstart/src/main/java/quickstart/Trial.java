package quickstart;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import org.apache.kafka.common.protocol.Errors;

/** Tries an application on a cluster inside this JVM. Your own project does not need this file. */
final class Trial {
    private static final int ORDERS = 3;

    private Trial() {}

    static void run(Launcher.Application application) throws InterruptedException {
        var settings = ClusterSettings.builder()
                .shareVersion(3) // KIP-1289
                .nodeProperty("group.initial.rebalance.delay.ms", 0)
                .build();
        try (var kafka = ReferenceCluster.start(settings)) {
            kafka.createTopics("orders", "payments");
            for (int order = 1; order <= ORDERS; order++) {
                kafka.produce("orders", "order-" + order, order + "0 EUR");
            }
            kafka.faults().on(ApiKey.PRODUCE).topic("payments").once().answerWith(Errors.TRANSACTION_ABORTABLE);
            System.out.println("The topic orders has " + ORDERS + " records. The broker will fail one transaction.");

            application.run(
                    kafka.bootstrapServers(),
                    "0",
                    () -> kafka.records("payments").size() < ORDERS);

            kafka.faults().verifyUsed();
            var payments = kafka.records("payments");
            payments.forEach(payment -> System.out.println(payment.key() + ": " + payment.value()));
            System.out.println("orders " + ORDERS + ", payments " + payments.size());
        }
    }
}
