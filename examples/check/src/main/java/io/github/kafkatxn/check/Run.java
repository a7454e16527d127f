package io.github.kafkatxn.check;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ClusterState;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.JoinGroupRequestData;

/** Plays one scenario on its own cluster. */
final class Run {
    /** Only an application that hangs should reach this limit. The verdict is then UNDECIDED. */
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** After this time the run continues with its next step, which a correct application tolerates at any moment. */
    private static final Duration STEP = Duration.ofSeconds(20);

    /** The time to recover from a fault without a restart. */
    private static final Duration STALL = Duration.ofMinutes(1);

    /** Longer than Kafka's limit for a transaction, and than any usual session. */
    private static final Duration EXPIRY = Duration.ofMinutes(16);

    /** The clock of the cluster cannot hurry a producer, so a late response needs a short {@code max.block.ms}. */
    private static final Duration MAX_BLOCK = Duration.ofSeconds(2);

    private static final Duration TICK = Duration.ofMillis(50);
    private static final int IDLE_FETCHES = 10;
    private static final int MAX_FAILED_STARTS = 10;

    private final ManualClock clock = new ManualClock();
    private final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().clock(clock).build());
    private final Story story = new Story(kafka);
    private final List<Supervisor> started = new ArrayList<>();
    /** The instances that have neither crashed nor stopped. */
    private final List<Supervisor> live = new ArrayList<>();

    private final Application application;
    private final Workload workload;
    private final Scenario scenario;

    private Run(Application application, Workload workload, Scenario scenario) {
        this.application = application;
        this.workload = workload;
        this.scenario = scenario;
    }

    static Outcome play(Application application, Workload workload, Scenario scenario)
            throws InterruptedException, UndecidedException {
        Run run = new Run(application, workload, scenario);
        try {
            return run.playStages();
        } finally {
            run.close();
        }
    }

    private Outcome playStages() throws InterruptedException, UndecidedException {
        workload.createTopics(kafka);
        Scenario.Request target = scenario.request();
        boolean happened = target == null;
        List<Scenario.Request> requests = new ArrayList<>();
        for (int stage = 1; stage <= Workload.STAGES; stage++) {
            long from = story.now();
            FaultRule rule = target != null && target.stage() == stage ? plan(target) : null;
            BooleanSupplier hit = () -> rule != null && rule.hits() > 0;
            feed(workload.stage(stage), hit);
            if (target != null && rule != null) {
                await(STEP, () -> hit.getAsBoolean() || isFinished());
                happened = hit.getAsBoolean();
                if (happened) {
                    strike(target, rule);
                } else {
                    rule.remove();
                }
            }
            settle();
            requests.addAll(transactionalRequests(stage, from));
        }
        if (scenario.kind() == Scenario.Kind.ABORTED_INPUT) {
            abortAnInput();
        }
        requireClientIds();
        if (scenario.kind() == Scenario.Kind.CLEAN) {
            requireMember();
            workload.requireNoOtherOutputs(kafka.state());
        }
        Outcome.End end = finish();
        return new Outcome(workload.outputs(kafka), end, happened, requests, story.tell());
    }

    /** Starts the application after its first inputs have arrived. */
    private void feed(List<Workload.Input> inputs, BooleanSupplier hit)
            throws InterruptedException, UndecidedException {
        int size = scenario.kind() == Scenario.Kind.SMALL_POLLS ? 1 : inputs.size();
        for (int from = 0; from < inputs.size(); from += size) {
            if (from > 0) {
                settle();
            }
            write(inputs.subList(from, from + size));
            if (started.isEmpty()) {
                startFirst(hit);
            }
        }
    }

    private void write(List<Workload.Input> inputs) {
        story.add(inputs.size() == 1 ? "1 input arrives." : inputs.size() + " inputs arrive.");
        inputs.forEach(input -> kafka.produce(input.topic(), input.key(), input.value(), input.headers()));
    }

    /** Comes last, so that the other inputs have the same offsets in all runs. */
    private void abortAnInput() throws InterruptedException {
        story.add("FAULT: Another producer writes the first input again, and aborts it.");
        Workload.Input first = workload.inputs().getFirst();
        long from = story.now();
        kafka.produceAborted(first.topic(), first.key(), first.value(), first.headers());
        await(STEP, () -> isIdle(from));
    }

    private FaultRule plan(Scenario.Request target) {
        Fault fault = kafka.faults().on(target.api()).fromClients().onCall(target.number());
        return switch (scenario.kind()) {
            case ERROR -> fault.answerWith(target.error());
            case LOST_RESPONSE -> fault.closeAfterHandling();
            case CRASH_AFTER, LATE_RESPONSE -> fault.holdAnswer();
            default -> fault.hold();
        };
    }

    /** Completes the fault after its request has arrived. */
    private void strike(Scenario.Request target, FaultRule rule) throws InterruptedException {
        switch (scenario.kind()) {
            case ERROR -> story.addFault("FAULT: The broker answers the last request with " + target.error() + ".");
            case LOST_RESPONSE ->
                story.addFault("FAULT: The broker handles the last request, but its response is lost.");
            case CRASH_BEFORE -> crash("before");
            case CRASH_AFTER -> crash("after");
            case LATE_RESPONSE -> respondLate(rule);
            case ZOMBIE -> makeZombie(rule);
            case REBALANCE -> rebalance(rule);
            default -> throw new IllegalStateException(scenario.kind() + " has no request");
        }
    }

    /** A thread cannot be killed. Instead, the broker handles none of its requests until the outputs are read. */
    private void crash(String when) {
        story.addFault("FAULT: Instance a crashes " + when + " the broker handles the last request.");
        Supervisor crashed = live.remove(0);
        freeze(crashed);
        crashed.stop();
        expire();
        start("a");
    }

    private void respondLate(FaultRule rule) throws InterruptedException {
        story.addFault("FAULT: The broker handles the last request, but does not respond for "
                + workload.lateBy().toSeconds() + " s.");
        await(workload.lateBy(), () -> false);
        rule.remove();
    }

    private void makeZombie(FaultRule rule) throws InterruptedException {
        story.addFault("FAULT: The last request and all later ones of instance a hang, and its session expires.");
        Supervisor zombie = live.getFirst();
        FaultRule frozen = freeze(zombie);
        int sessionMillis = requestsAfter(0)
                .map(LoggedRequest::request)
                .filter(JoinGroupRequestData.class::isInstance)
                .mapToInt(join -> ((JoinGroupRequestData) join).sessionTimeoutMs())
                .max()
                .orElse(45_000); // With group.protocol=consumer, the broker sets it.
        clock.advance(Duration.ofMillis(sessionMillis + 1L));
        Supervisor successor = start("b");
        // The successor repeats OffsetFetch while the zombie has offsets in an open transaction.
        await(STEP, () -> workload.lag(kafka.state()) == 0 || count(successor, ApiKey.OFFSET_FETCH) > 4);
        story.add("The requests of instance a reach the broker.");
        int joins = joins(zombie);
        rule.remove();
        frozen.remove();
        await(STEP, () -> joins(zombie) > joins);
    }

    private void rebalance(FaultRule rule) throws InterruptedException {
        story.addFault("FAULT: The last request hangs until another instance begins a rebalance.");
        int members = members();
        start("b");
        await(STEP, () -> members() > members);
        rule.remove();
    }

    private FaultRule freeze(Supervisor instance) {
        return kafka.faults()
                .onAny()
                .clientIdPrefix(instance.clientId())
                .everyTime()
                .hold();
    }

    /** Stops the application. If inputs are left, it first gets the help that it would get in production. */
    private Outcome.End finish() throws InterruptedException, UndecidedException {
        if (!isFinished()) {
            expire();
            if (scenario.kind() == Scenario.Kind.CLEAN) {
                settle();
            } else {
                await(STALL, this::isFinished);
            }
        }
        stopLive();
        if (isFinished()) {
            return Outcome.End.FINISHED;
        }
        long lag = workload.lag(kafka.state());
        int outputs = workload.outputs(kafka).size();
        BooleanSupplier onlyOutputs =
                () -> workload.outputs(kafka).size() > outputs && workload.lag(kafka.state()) == lag;
        story.add("The check has stopped the application. The lag of group " + workload.group() + " is " + lag + ".");
        long from = story.now();
        start("a");
        await(LIMIT, () -> isFinished() || (isIdle(from) && onlyOutputs.getAsBoolean()));
        stopLive();
        if (isFinished()) {
            return Outcome.End.FINISHED_AFTER_RESTART;
        }
        if (kafka.requests().onAny().group(workload.group()).count() == 0) {
            throw new UndecidedException("The application does not use the group " + workload.group() + ".");
        }
        return onlyOutputs.getAsBoolean() ? Outcome.End.OUTPUTS_WITHOUT_OFFSETS : Outcome.End.UNFINISHED;
    }

    private void expire() {
        story.add("Sessions and open transactions expire.");
        clock.advance(EXPIRY);
    }

    private void startFirst(BooleanSupplier hit) throws InterruptedException, UndecidedException {
        Supervisor first = start("a");
        BooleanSupplier works =
                () -> hit.getAsBoolean() || kafka.requests().on(ApiKey.FETCH).count() > 0;
        await(LIMIT, () -> works.getAsBoolean() || first.exits().size() >= MAX_FAILED_STARTS);
        if (!works.getAsBoolean()) {
            throw new UndecidedException("The application does not fetch its inputs. "
                    + first.exits().stream().findFirst().orElse("Give its consumers Instance.consumerConfig()."));
        }
    }

    private Supervisor start(String name) {
        story.add("Instance " + name + " starts.");
        Map<String, Object> timeouts = scenario.kind() == Scenario.Kind.LATE_RESPONSE
                ? Map.of("max.block.ms", MAX_BLOCK.toMillis())
                : Map.of();
        Supervisor instance = new Supervisor(application, name, kafka.bootstrapServers(), timeouts, story);
        started.add(instance);
        live.add(instance);
        instance.start();
        return instance;
    }

    private void stopLive() throws InterruptedException, UndecidedException {
        if (!stop(live)) {
            throw new UndecidedException("The application does not stop when Instance.isRunning() is false.");
        }
        live.clear();
        if (!isFinished()) {
            expire();
            await(LIMIT, () -> !workload.hasOpenOutputs(kafka.state()));
        }
    }

    private boolean stop(List<Supervisor> instances) throws InterruptedException {
        instances.forEach(Supervisor::stop);
        return await(LIMIT, () -> instances.stream().allMatch(Supervisor::hasEnded));
    }

    /** Lets crashed instances end, because another cluster may get this port. */
    private void close() throws InterruptedException {
        try (kafka) {
            kafka.faults().clear();
            stop(started);
        }
    }

    /** Without a group, the second instance of a fault would process every input, too. */
    private void requireMember() throws UndecidedException {
        if (requestsAfter(0).noneMatch(Run::isJoin)) {
            throw new UndecidedException("The application joins no group. The check needs subscribe, not assign.");
        }
    }

    /** A client with another id would survive a crash. An admin client that only fences producers does no harm. */
    private void requireClientIds() throws UndecidedException {
        Optional<String> unknown = requestsAfter(0)
                .filter(request ->
                        isJoin(request) || Scenario.transactionalKey(request).isPresent())
                .filter(request -> !request.is(ApiKey.INIT_PRODUCER_ID))
                .map(LoggedRequest::clientId)
                .filter(id -> started.stream().map(Supervisor::clientId).noneMatch(id::startsWith))
                .findFirst();
        if (unknown.isPresent()) {
            throw new UndecidedException(
                    "The id of the client " + unknown.get() + " must begin with the client.id that Instance gives it.");
        }
    }

    private List<Scenario.Request> transactionalRequests(int stage, long from) {
        Map<ApiKey, Integer> counts = new EnumMap<>(ApiKey.class);
        return requestsAfter(from)
                .flatMap(request -> Scenario.transactionalKey(request).stream())
                .map(api -> new Scenario.Request(stage, api, counts.merge(api, 1, Integer::sum)))
                .toList();
    }

    private void settle() throws InterruptedException {
        long from = story.now();
        await(STEP, () -> isFinished() || isIdle(from));
    }

    private boolean isFinished() {
        return workload.lag(kafka.state()) == 0 && !workload.hasOpenOutputs(kafka.state());
    }

    /** Counts the fetches since the last transactional request. Unlike a time, that hardly depends on the load. */
    private boolean isIdle(long from) {
        long busy = requestsAfter(from)
                .filter(request -> Scenario.transactionalKey(request).isPresent())
                .mapToLong(LoggedRequest::number)
                .max()
                .orElse(from);
        return requestsAfter(busy).filter(request -> request.is(ApiKey.FETCH)).count()
                >= (long) IDLE_FETCHES * live.size();
    }

    private int members() {
        return kafka.state().groups().stream()
                .filter(group -> group.id().equals(workload.group()))
                .mapToInt(ClusterState.Group::members)
                .sum();
    }

    private int joins(Supervisor instance) {
        return count(instance, ApiKey.JOIN_GROUP) + count(instance, ApiKey.CONSUMER_GROUP_HEARTBEAT);
    }

    private static boolean isJoin(LoggedRequest request) {
        return request.is(ApiKey.JOIN_GROUP) || request.is(ApiKey.CONSUMER_GROUP_HEARTBEAT);
    }

    private int count(Supervisor instance, ApiKey api) {
        return kafka.requests().on(api).clientIdPrefix(instance.clientId()).count();
    }

    private Stream<LoggedRequest> requestsAfter(long number) {
        return kafka.requests().onAny().fromClients().list().stream().filter(request -> request.number() > number);
    }

    /** Moves the clock of the cluster, and measures the limit with it. So time passes more slowly on a busy machine. */
    private boolean await(Duration limit, BooleanSupplier condition) throws InterruptedException {
        for (long ticks = limit.dividedBy(TICK); !condition.getAsBoolean(); ticks--) {
            if (ticks == 0) {
                return false;
            }
            Thread.sleep(TICK.toMillis());
            clock.advance(TICK);
        }
        return true;
    }
}
