<?xml version="1.0" encoding="UTF-8"?>
<!-- Most applications have Logback. Unlike slf4j-simple it has an MDC, which the processor fills for each record. -->
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} [%thread] %level %logger - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.kafka" level="${bench.log.kafka:-${bench.log:-ERROR}}" />
  <root level="${bench.log:-ERROR}">
    <appender-ref ref="stderr" />
  </root>
</configuration>
