package io.github.kafkatxn.spring.headless;

import io.github.kafkatxn.spring.OutboxTemplate;
import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.transaction.support.TransactionTemplate;

/** Has only an outbox. After the end of {@code main}, a daemon thread sends each line of the standard input. */
@EnableAutoConfiguration
class OutboxApplication {
    public static void main(String[] args) {
        var context = SpringApplication.run(OutboxApplication.class, args);
        var outbox = context.getBean(OutboxTemplate.class);
        var transaction = context.getBean(TransactionTemplate.class);
        Thread main = Thread.currentThread();
        Thread.ofPlatform().daemon().start(() -> {
            try {
                main.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            Stream.generate(IO::readln)
                    .takeWhile(line -> line != null)
                    .forEach(line ->
                            transaction.executeWithoutResult(_ -> outbox.send(ShopApplication.PAYMENTS, null, line)));
        });
    }
}
