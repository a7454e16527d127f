package io.github.kafkatxn.spring;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;

/** Shows and controls the processors of this instance. It is read-only until the application grants more access. */
@Endpoint(id = ProcessorsEndpoint.ID, defaultAccess = Access.READ_ONLY)
final class ProcessorsEndpoint {
    static final String ID = "kafkatxn";

    private static final Logger LOG = LoggerFactory.getLogger(ProcessorsEndpoint.class);

    private final Processors processors;
    private final boolean showValues;

    ProcessorsEndpoint(Processors processors, boolean showValues) {
        this.processors = processors;
        this.showValues = showValues;
    }

    @ReadOperation
    public Map<String, ProcessorStatus> statuses() {
        Map<String, ProcessorStatus> statuses = new TreeMap<>();
        processors.all().forEach((name, processor) -> statuses.put(name, statusOf(processor)));
        return statuses;
    }

    @ReadOperation
    public @Nullable ProcessorStatus status(@Selector String name) {
        return statuses().get(name);
    }

    @ReadOperation
    public @Nullable Map<String, PartitionView> partitions(@Selector String name, @Selector String view) {
        ManagedProcessor processor = processors.all().get(name);
        if (processor == null || !view.equals("partitions")) {
            return null;
        }
        return PartitionView.all(processor.partitions().stream()
                .map(partition -> showValues ? partition : HiddenMessages.of(partition))
                .toList());
    }

    @WriteOperation
    public ProcessorStatus control(@Selector String name, String action) {
        return control(name, action, null);
    }

    ProcessorStatus control(String name, String action, @Nullable String topic) {
        try {
            ManagedProcessor processor = processors.get(name);
            if (topic == null) {
                control(processor, action);
            } else {
                controlTopic(processor, action, topic);
            }
            return statusOf(processor);
        } catch (IllegalArgumentException | IllegalStateException e) {
            String message = String.valueOf(e.getMessage());
            LOG.warn("{}: the endpoint kafkatxn has rejected a request: {}", name, message);
            throw new InvalidEndpointRequestException(message, message, e);
        }
    }

    private static void control(ManagedProcessor processor, String action) {
        switch (action.toLowerCase(Locale.ROOT)) {
            case "pause" -> processor.pause();
            case "resume" -> processor.resume();
            case "restart" -> processor.restart();
            default -> throw new IllegalArgumentException("action=" + action + " must be pause, resume or restart");
        }
    }

    private static void controlTopic(ManagedProcessor processor, String action, String topic) {
        switch (action.toLowerCase(Locale.ROOT)) {
            case "pause" -> processor.pause(topic);
            case "resume" -> processor.resume(topic);
            default ->
                throw new IllegalArgumentException("with a topic, action=" + action + " must be pause or resume");
        }
    }

    private ProcessorStatus statusOf(ManagedProcessor processor) {
        return showValues ? processor.status() : HiddenMessages.of(processor.status());
    }
}
