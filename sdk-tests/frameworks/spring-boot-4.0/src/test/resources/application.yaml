kafka-txn.processors.payments:
  group-id: payments
  dead-letter-topic: orders-dead
  max-dead-letters-in-a-row: 10
