package io.github.kafkatxn.payments;

import io.github.kafkatxn.payments.PaymentsApplication.Order;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.InDoubt;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.time.Duration;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Writes an order during a web request. Each request creates a new order. */
@RestController
class OrderController {
    private final TransactionPool<String, Order> transactions;

    OrderController(TransactionPool<String, Order> transactions) {
        this.transactions = transactions;
    }

    /**
     * Returns the id of the order. After the status 504 the order may exist, so look for its id before you try again.
     */
    @PostMapping("/orders")
    ResponseEntity<String> place(@RequestBody Order order) {
        String id = UUID.randomUUID().toString();
        BatchResult result = transactions.run(
                Duration.ofSeconds(20), batch -> batch.send(new ProducerRecord<>("orders", id, order)));
        HttpStatus status = switch (result) {
            case Committed _ -> HttpStatus.ACCEPTED;
            case NotCommitted not when not.error().action() == Action.RETRY_CALL -> HttpStatus.SERVICE_UNAVAILABLE;
            case NotCommitted _ -> HttpStatus.INTERNAL_SERVER_ERROR;
            case InDoubt _ -> HttpStatus.GATEWAY_TIMEOUT;
        };
        return ResponseEntity.status(status).body(id);
    }
}
