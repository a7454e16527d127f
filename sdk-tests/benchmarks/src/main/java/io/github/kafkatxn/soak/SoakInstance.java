package io.github.kafkatxn.soak;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One instance of each copy. They share a process, so that a signal meets programs and controls at the same moment.
 * Each line of the standard input is the number of orders that exist, and the end of that input stops the programs.
 */
final class SoakInstance {
    static final String FIRST = "first";
    static final String STARTED = "started";
    static final String COMMITTED = "committed";
    static final String STOPPED = "stopped";

    private static final Logger log = LoggerFactory.getLogger(SoakInstance.class);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);

    final String name;

    /** The addresses of the relay, which can delay the requests of the programs. */
    final String bootstrapServers;

    final String databaseUrl;

    /** Earlier requests went to an earlier instance. */
    final int firstRequest;

    final SoakOptions options;

    /** The addresses of the brokers themselves. The clock measures only the load, so it bypasses the relay. */
    private final String clockServers;

    private int orders;
    private volatile boolean running = true;

    private SoakInstance(String[] args) {
        name = args[0];
        bootstrapServers = args[1];
        clockServers = args[2];
        databaseUrl = args[3];
        firstRequest = Integer.parseInt(args[4]);
        options = SoakOptions.parse(List.of(args).subList(5, args.length).toArray(String[]::new));
    }

    /**
     * Runs the instance. The first one runs all programs, and the others only the members of groups.
     *
     * @param args the name of the instance, the bootstrap servers with and without the relay, the JDBC URL, the first
     *     request, and the arguments of the soak
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        SoakInstance instance = new SoakInstance(args);
        List<Thread> programs = new ArrayList<>();
        for (ProgramCopy copy : instance.options.copies()) {
            if (instance.name.equals(FIRST) || copy.program().consumes()) {
                programs.add(Thread.ofPlatform().name(copy.name()).start(() -> instance.run(copy)));
            }
        }
        instance.readOrders();
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        for (Thread program : programs) {
            TimeUnit.NANOSECONDS.timedJoin(program, deadline - System.nanoTime());
        }
        Runtime.getRuntime().halt(0);
    }

    private void run(ProgramCopy copy) {
        try {
            switch (copy.program()) {
                case POLL -> new SdkPrograms(this, copy).poll();
                case LOOP -> new SdkPrograms(this, copy).loop();
                case RECORDLOOP -> new SdkPrograms(this, copy).recordLoop();
                case PROCESSOR -> new SdkPrograms(this, copy).processor();
                case IMPORT -> new SdkPrograms(this, copy).importOrders();
                case OUTBOX -> new SdkPrograms(this, copy).outbox();
                case POOL -> new SdkPrograms(this, copy).pool();
                case PLAIN -> new PlainPrograms(this, copy).consume();
                case PLAINIMPORT -> new PlainPrograms(this, copy).importOrders();
                case PLAINPOOL -> new PlainPool(this, copy).serve();
            }
        } catch (Throwable e) {
            stopped(copy, e);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The clock needs only some later record.
    private void readOrders() throws IOException {
        var producer = SoakInput.producer(clockServers);
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        System.out.println(STARTED);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            int count = Integer.parseInt(line);
            synchronized (this) {
                orders = count;
                notifyAll();
            }
            producer.send(new ProducerRecord<>(LoadClock.TOPIC, Integer.toString(count - 1)));
        }
        synchronized (this) {
            running = false;
            notifyAll();
        }
    }

    boolean isRunning() {
        return running;
    }

    /** Waits until this order exists. Returns the number of orders, or the argument if the instance stops. */
    synchronized int awaitOrder(int order) throws InterruptedException {
        while (running && orders <= order) {
            wait();
        }
        return running ? orders : order;
    }

    /** The work for one order. */
    interface Request {
        void run(int order) throws Exception;
    }

    /** Runs the request for each new order, until the instance stops. */
    void serve(Request request) throws Exception {
        for (int order = firstRequest; awaitOrder(order) > order; order++) {
            request.run(order);
        }
    }

    /**
     * Runs each request on a thread of its own, as a web server does. An account skips its orders while it has an open
     * request. Otherwise a busy machine would build a queue in which each request misses its deadline.
     */
    void serveConcurrently(ProgramCopy copy, Request request) throws Exception {
        Set<Integer> busyAccounts = ConcurrentHashMap.newKeySet();
        serve(order -> {
            int account = order % OrderHalf.ACCOUNTS;
            if (busyAccounts.add(account)) {
                Thread.ofVirtual().name(copy.name() + "-request-" + order).start(() -> {
                    try {
                        request.run(order);
                        busyAccounts.remove(account);
                    } catch (Throwable e) {
                        stopped(copy, e);
                    }
                });
            }
        });
    }

    /** Acknowledges a request. */
    void committed(ProgramCopy copy, int order) {
        System.out.println(copy.name() + " " + COMMITTED + " " + order);
    }

    private void stopped(ProgramCopy copy, Throwable reason) {
        if (running) { // Otherwise the stop has ended a wait for a broker.
            log.error("{} has stopped", copy.name(), reason);
            System.out.println(
                    copy.name() + " " + STOPPED + " " + reason.toString().replaceAll("\\R", " "));
        }
    }
}
