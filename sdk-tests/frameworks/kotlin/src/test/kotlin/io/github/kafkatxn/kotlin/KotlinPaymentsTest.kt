package io.github.kafkatxn.kotlin

import io.github.kafkatxn.cluster.ReferenceCluster
import io.github.kafkatxn.cluster.junit.WithKafka
import io.github.kafkatxn.processor.ExactlyOnceProcessor
import io.github.kafkatxn.producer.ProducerSettings
import io.github.kafkatxn.producer.TransactionPool
import io.github.kafkatxn.producer.TransactionalProducer
import org.apache.kafka.clients.producer.ProducerRecord
import org.apache.kafka.common.serialization.Serde
import org.apache.kafka.common.serialization.Serdes
import org.apache.kafka.common.serialization.StringSerializer
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout

@WithKafka
@Timeout(120)
class KotlinPaymentsTest {
    @Test
    fun theProcessorPaysAnOrderAndPassesOnATombstone(kafka: ReferenceCluster) {
        writeOrderAndTombstone(kafka, "payments")

        paymentProcessor(kafka.bootstrapServers()).use {
            it.start()
            kafka.awaitLagZero("payment-service")
        }

        assertThat(values(kafka, "payments")).containsExactly("paid 100", null)
    }

    @Test
    fun aSerdeOfNullableValuesWorksAfterTheCast(kafka: ReferenceCluster) {
        writeOrderAndTombstone(kafka, "refunds")
        val serde: () -> Serde<String?> = { Serdes.String() }
        val output = refunds(serde)

        ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "refund-service")
            .on(orders) { order, outputs -> outputs.send(output, order.key(), order.value()) }
            .build()
            .use {
                it.start()
                kafka.awaitLagZero("refund-service")
            }

        assertThat(values(kafka, "refunds")).containsExactly("100", null)
    }

    @Test
    fun aCommittedTransferFoldsToNull(kafka: ReferenceCluster) {
        kafka.createTopics("debits", "credits")
        // With nullable bounds for keys and values, Kotlin would infer types that the function does not accept.
        val pool = TransactionPool.start(settings(kafka), 1, ::StringSerializer, ::StringSerializer)

        pool.use { assertThat(transfer(it, "alice", "bob", "100")).isNull() }

        assertThat(values(kafka, "credits")).containsExactly("100")
    }

    @Test
    fun theResultOfAProducerFoldsToNullOrToAValue(kafka: ReferenceCluster) {
        producer(kafka).use { producer ->
            val result = producer.init()

            val failure: String? = result.fold({ null }, { it.message() })
            val ofOneCategory: String? = result.fold({ null }, { null }, { null }, { null }, { null }, { it.message() })
            val status: Int = result.fold({ 200 }, { 503 })

            assertThat(listOf(failure, ofOneCategory, status)).containsExactly(null, null, 200)
        }
    }

    private fun writeOrderAndTombstone(kafka: ReferenceCluster, output: String) {
        kafka.createTopics("orders", output)
        producer(kafka).use { producer ->
            producer.init().orElseThrow().beginTransaction().orElseThrow().use {
                it.send(ProducerRecord("orders", "alice", "100"))
                it.send(ProducerRecord("orders", "alice", null))
                it.commit().orElseThrow()
            }
        }
    }

    private fun producer(kafka: ReferenceCluster): TransactionalProducer<String, String> =
        TransactionalProducer.create(settings(kafka), ::StringSerializer, ::StringSerializer)

    private fun settings(kafka: ReferenceCluster) =
        ProducerSettings.builder().bootstrapServers(kafka.bootstrapServers()).transactionalId("transfers").build()

    private fun values(kafka: ReferenceCluster, topic: String): List<String?> = kafka.records(topic).map { it.value() }
}
