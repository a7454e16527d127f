package io.github.kafkatxn.spring.headless;

import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.spring.ProcessorCustomizer;
import io.github.kafkatxn.spring.ProcessorDefinition;
import org.apache.kafka.common.serialization.Serdes;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** The service of the guide "Spring Boot" without a web server. An order that is no number stops its processor. */
@EnableAutoConfiguration
class ShopApplication {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    @Bean
    ProcessorDefinition payments() {
        return processor -> processor.on(
                ORDERS,
                (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + Long.parseLong(order.value())));
    }

    @Bean
    ProcessorCustomizer exitAfterFailure() {
        return (_, processor) -> processor.listener(new ProcessorListener() {
            @Override
            public void onStopping(StopReason reason) {
                if (!reason.isRequested()) {
                    // The shutdown waits for this method, so another thread must call exit.
                    Thread.ofPlatform().daemon(false).start(() -> System.exit(1));
                }
            }
        });
    }

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }
}
