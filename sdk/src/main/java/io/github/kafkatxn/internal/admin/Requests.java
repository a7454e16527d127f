package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AbstractOptions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;

/** Turns the calls of an admin client into answers. If the client cannot be created, each answer has that failure. */
record Requests(AdminOwner owner, Predicate<Duration> endsEarly) {

    /** The caller's wait ends before the client gives up, so a timeout always has the same message. */
    private static final Duration AFTER_DEADLINE = Duration.ofMillis(100);

    /** {@return the options, with which the client stops its attempts at the deadline} */
    static <O extends AbstractOptions<O>> O until(Deadline deadline, O options) {
        long millis = deadline.remaining().plus(AFTER_DEADLINE).toMillis();
        return options.timeoutMs((int) Math.min(Integer.MAX_VALUE, millis));
    }

    <V> Answer<V> one(Deadline deadline, Function<Admin, KafkaFuture<V>> call) {
        return many(Set.of(""), deadline, admin -> Map.of("", call.apply(admin)))
                .of("");
    }

    /** Without keys, sends no request. */
    <K, V> Answers<K, V> many(Collection<K> keys, Deadline deadline, Function<Admin, Map<K, KafkaFuture<V>>> call) {
        Wait wait = waitUntil(deadline);
        try {
            Map<K, CompletableFuture<V>> responses = keys.isEmpty() ? Map.of() : owner.send(call);
            return new Answers<>(keys, key -> new Answer<>(Objects.requireNonNull(responses.get(key)), wait), wait);
        } catch (KafkaException e) {
            return new Answers<>(keys, _ -> new Answer<>(CompletableFuture.failedFuture(e), wait), wait);
        }
    }

    /** {@return answers that are derived from other answers} */
    <K, V> Answers<K, V> derive(Collection<K> keys, Deadline deadline, Function<K, Answer<V>> answer) {
        Wait wait = waitUntil(deadline);
        return new Answers<>(keys, key -> new Answer<>(answer.apply(key).future(), wait), wait);
    }

    Answers<String, Config> configs(ConfigResource.Type type, Collection<String> names, Deadline deadline) {
        Set<ConfigResource> resources = new LinkedHashSet<>();
        names.forEach(name -> resources.add(new ConfigResource(type, name)));
        return many(names, deadline, admin -> {
            var responses = admin.describeConfigs(resources, until(deadline, new DescribeConfigsOptions()))
                    .values();
            return mapOf(names, name -> Objects.requireNonNull(responses.get(new ConfigResource(type, name))));
        });
    }

    Wait waitUntil(Deadline deadline) {
        return new Wait(deadline, endsEarly);
    }

    static <K, V> Map<K, V> mapOf(Collection<K> keys, Function<K, V> value) {
        Map<K, V> map = new HashMap<>();
        keys.forEach(key -> map.put(key, value.apply(key)));
        return map;
    }
}
