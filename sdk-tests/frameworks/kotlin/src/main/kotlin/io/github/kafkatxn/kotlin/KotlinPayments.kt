package io.github.kafkatxn.kotlin

import io.github.kafkatxn.processor.ExactlyOnceProcessor
import io.github.kafkatxn.processor.Topic
import io.github.kafkatxn.producer.TransactionPool
import java.time.Duration
import org.apache.kafka.clients.producer.ProducerRecord
import org.apache.kafka.common.serialization.Serde
import org.apache.kafka.common.serialization.Serdes

val orders: Topic<String, String> = Topic.of("orders", Serdes::String, Serdes::String)
val payments: Topic<String, String> = Topic.of("payments", Serdes::String, Serdes::String)

fun paymentProcessor(servers: String): ExactlyOnceProcessor =
    ExactlyOnceProcessor.builder(servers, "payment-service")
        .on(orders) { order, outputs ->
            val amount: String? = order.value() // null for a tombstone
            outputs.send(payments, order.key(), amount?.let { "paid $it" }) // null writes a tombstone
        }
        .build()

/** Returns null if both records are committed, and otherwise the reason. */
fun transfer(pool: TransactionPool<String, String>, from: String, to: String, amount: String): String? {
    val result = pool.run<Exception>(Duration.ofSeconds(30)) { batch ->
        batch.send(ProducerRecord("debits", from, amount))
        batch.send(ProducerRecord("credits", to, amount))
    }
    return result.fold({ null }, { "not committed: ${it.message()}" }, { "in doubt: ${it.message()}" })
}

@Suppress("UNCHECKED_CAST")
fun refunds(newSerde: () -> Serde<String?>): Topic<String, String> =
    Topic.of("refunds", Serdes::String) { newSerde() as Serde<String> }
