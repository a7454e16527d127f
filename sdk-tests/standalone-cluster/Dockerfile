# An image with the packaged jar and only the Java modules that it needs. ../README.md has the commands.
FROM eclipse-temurin:25-jdk AS runtime
RUN jlink --add-modules java.base,java.management,java.security.sasl,jdk.httpserver,jdk.unsupported \
    --strip-java-debug-attributes --no-header-files --no-man-pages --compress=zip-6 --output /opt/java

FROM debian:stable-slim
COPY --from=runtime /opt/java /opt/java
COPY target/kafka-txn-cluster.jar /opt/
RUN install -d -o nobody /data
USER nobody
EXPOSE 9092 8080
# Without a shell, Java receives the SIGTERM of "docker stop" and can save the data.
ENTRYPOINT ["/opt/java/bin/java", "-XX:MaxRAMPercentage=75", "-jar", "/opt/kafka-txn-cluster.jar", "--host", "0.0.0.0"]
