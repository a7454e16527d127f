kafka-txn.processors.payments:
  group-id: payments # keeps the offsets if you rename the application or the bean
  dead-letter-topic: orders-dead
  max-dead-letters-in-a-row: 10
  replay-topic: payments-replays # other groups that read the orders do not see a replay
  create-topics: true # for dead letters and replays, if they are missing
  output-topics: payments, notifications

payments.limit-cents: 100000

spring:
  application.name: payments
  jackson.deserialization:
    accept-float-as-int: false # otherwise a request for 2.99 cents would order 2
    fail-on-null-creator-properties: true # otherwise requests without a customer would use up the limit for dead letters
  kafka.producer.value-serializer: org.springframework.kafka.support.serializer.JacksonJsonSerializer

management:
  # This port has no login, and its endpoints change data. Only operators may reach it.
  server:
    port: 8081
    address: 127.0.0.1
  tracing.exemplars.include: none # Prometheus 2.42 rejects a whole scrape that has exemplars
  endpoints.web.exposure.include: health, prometheus, kafkatxn, deadletters
  endpoint:
    kafkatxn.access: unrestricted
    deadletters.access: unrestricted
    health:
      show-details: always
      group.readiness.include: readinessState, kafkaTxn
      group.liveness:
        include: livenessState, kafkaTxn
        status.http-mapping:
          down: 503 # a FAILED processor needs a restart
          out-of-service: 200 # a STARTING processor waits for the brokers or a topic

logging.level.org.apache.kafka: warn
