package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.api.ApiRegistry;
import io.github.kafkatxn.cluster.internal.api.Authorizer;
import io.github.kafkatxn.cluster.internal.api.AutoTopicCreation;
import io.github.kafkatxn.cluster.internal.api.ControllerAccess;
import io.github.kafkatxn.cluster.internal.api.Handlers;
import io.github.kafkatxn.cluster.internal.api.NodeContext;
import io.github.kafkatxn.cluster.internal.fault.RequestInterceptor;
import io.github.kafkatxn.cluster.internal.group.GroupCoordinator;
import io.github.kafkatxn.cluster.internal.log.LedPartitions;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.node.ClusterClock;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.share.MarkerForwarder;
import io.github.kafkatxn.cluster.internal.share.ShareComponents;
import io.github.kafkatxn.cluster.internal.share.ShareStatePersister;
import io.github.kafkatxn.cluster.internal.txn.PartitionVerification;
import io.github.kafkatxn.cluster.internal.txn.ProducerIds;
import io.github.kafkatxn.cluster.internal.txn.TransactionCoordinator;
import io.github.kafkatxn.cluster.internal.txn.TransactionSteps;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;

/** A node from its start to its stop. A restart creates a new instance. */
public final class Node {
    private final LedPartitions partitions = new LedPartitions();
    private final Queue<ClusterImage> published = new ConcurrentLinkedQueue<>();
    private final int id;
    private final ListenAddress address;
    private final ControllerThread controller;
    private final NioLoop loop;
    private final NodeServer server;

    // A node handles the requests of a connection one after the other. If a request waited for the effect of a later
    // request on the same connection, neither would ever finish. Therefore each purpose has its own connections.

    /** For all requests that need no connection of their own. */
    private final PeerConnections peers;
    /** For transaction markers to partition leaders. */
    private final PeerConnections markerPeers;
    /** For the state of share partitions. A share coordinator may send requests to other nodes before it responds. */
    private final PeerConnections statePeers;
    /** For transaction markers that a node forwards to the leaders of share partitions before it responds. */
    private final PeerConnections relayPeers;

    private final Leadership leadership;
    private final TransactionCoordinator transactions;
    private final GroupCoordinator groups;
    private final NodeContext context;
    private final NodeImage image;
    private Runnable unsubscribe = () -> {};

    /**
     * The parts that all nodes of a cluster share.
     *
     * @param controller the controller
     * @param handover passes logs from old to new leaders
     * @param clock the clock of the cluster
     * @param settings the configuration of the nodes
     * @param address the addresses of the nodes
     * @param interceptor applies the faults to requests
     * @param steps creates the hook that applies the faults to a transaction coordinator
     */
    public record Shared(
            ControllerThread controller,
            LogHandover handover,
            ClusterClock clock,
            NodeSettings settings,
            ListenAddress address,
            RequestInterceptor interceptor,
            Function<EventLoop, TransactionSteps> steps) {}

    /**
     * Creates a node without starting it.
     *
     * @param id the id of the node
     * @param shared the parts that all nodes share
     * @param caps the highest versions of API keys that the node supports; -1 hides an API key
     */
    public Node(int id, Shared shared, Map<Short, Short> caps) {
        this.id = id;
        this.address = shared.address();
        this.controller = shared.controller();
        this.image = new NodeImage(shared.controller().call(Controller::image));
        this.loop = new NioLoop("reference-cluster-node-" + id, shared.clock());
        PeerConnection.Settings connections = PeerConnection.Settings.of(shared.settings(), caps, shared.address());
        this.peers = new PeerConnections(id, loop, image::current, connections);
        this.markerPeers = new PeerConnections(id, loop, image::current, connections);
        this.statePeers = new PeerConnections(id, loop, image::current, connections);
        this.relayPeers = new PeerConnections(id, loop, image::current, connections);
        this.transactions = new TransactionCoordinator(
                id,
                loop,
                image::current,
                shared.settings(),
                RandomDelays.OF_BUILD.forMarkers(loop, markerPeers),
                new ProducerIds(
                        first -> access().submit(decide -> decide.takeProducerIds(ProducerIds.BLOCK), first::accept)),
                shared.steps().apply(loop));
        this.groups = new GroupCoordinator(id, loop, image::current, shared.settings());
        AutoTopicCreation creation = new AutoTopicCreation(shared.settings(), access());
        ShareComponents share = ShareComponents.of(
                id,
                image::current,
                shared.settings(),
                new ShareStatePersister(loop, image::current, statePeers, creation::createIfMissing),
                new MarkerForwarder(loop, image::current, relayPeers),
                loop);
        this.leadership = new Leadership(id, loop, shared.handover(), partitions, transactions, groups, share);
        this.context = new NodeContext(
                id,
                loop,
                image,
                shared.settings(),
                partitions,
                transactions,
                new PartitionVerification(
                        image::current, peers, shared.settings().flag("transaction.partition.verification.enable")),
                groups,
                share,
                access(),
                peers,
                Authorizer.of(shared.settings(), image::current));
        ApiRegistry registry = Handlers.of(context, caps);
        this.server = new NodeServer(
                id,
                loop,
                registry,
                image,
                request -> {
                    applyPublished();
                    shared.interceptor().onRequest(request);
                },
                connections.frameLimit(),
                connections.credentials().isPresent());
    }

    /** {@return the id of the node} */
    public int id() {
        return id;
    }

    /**
     * Registers the node with the controller, and starts it. Clients that connect meanwhile wait, because an
     * unregistered node cannot hold the topics that their requests create.
     *
     * @param port the port of an earlier start, else 0
     * @return the port
     */
    public int start(int port) {
        int bound = open(port == 0 ? address.port(id) : port);
        unsubscribe = controller.call(decide -> decide.subscribe(next -> {
            RandomDelays.OF_BUILD.beforeMetadata();
            published.add(next);
            loop.execute(this::applyPublished);
        }));
        controller.call(decide -> {
            decide.nodeUp(id, address.advertisedHost(), bound);
            return bound;
        });
        loop.start();
        inspect(_ -> {
            transactions.start();
            return bound;
        });
        return bound;
    }

    /**
     * Stops the node at once, like a crash. It closes all connections and does not finish pending requests. The logs
     * are kept for the next leader.
     */
    public void stop() {
        resume();
        controller.call(_ -> {
            unsubscribe.run();
            return true;
        });
        inspect(_ -> {
            server.close();
            allPeers().forEach(PeerConnections::close);
            transactions.close();
            groups.close();
            leadership.resignAll();
            return true;
        });
        loop.close();
        controller.call(decide -> {
            decide.nodeDown(id);
            return true;
        });
    }

    /** Pauses the node: it handles no requests and runs no timers. Its connections stay open. */
    public void pause() {
        loop.pause();
    }

    /** {@return whether the node is paused} */
    public boolean isPaused() {
        return loop.isPaused();
    }

    /** {@return whether the caller runs on the thread of the node} */
    public boolean isCurrentThread() {
        return loop.isCurrent();
    }

    /** Resumes a paused node. */
    public void resume() {
        loop.resume();
    }

    /**
     * Runs a function on the thread of the node and waits for the result, at most 10 seconds.
     *
     * @param function must not block
     * @param <T> the type of the result
     * @return the result
     */
    public <T> T inspect(Function<NodeContext, T> function) {
        return BlockingCall.call(loop, "node " + id, () -> function.apply(context));
    }

    /**
     * Closes the connections to another node and opens no new ones.
     *
     * @param node the id of the other node
     */
    public void cut(int node) {
        inspect(_ -> {
            allPeers().forEach(each -> each.cut(node));
            return true;
        });
    }

    /**
     * Allows connections to another node again.
     *
     * @param node the id of the other node
     */
    public void join(int node) {
        inspect(_ -> {
            allPeers().forEach(each -> each.join(node));
            return true;
        });
    }

    private List<PeerConnections> allPeers() {
        return List.of(peers, markerPeers, statePeers, relayPeers);
    }

    private int open(int port) {
        try {
            return server.open(address.host(), port);
        } catch (RuntimeException e) {
            server.close();
            loop.discard();
            throw e;
        }
    }

    /** Also runs before each request, because the loop reads its sockets before it runs its tasks. */
    private void applyPublished() {
        for (ClusterImage next = published.poll(); next != null; next = published.poll()) {
            apply(next);
        }
    }

    private void apply(ClusterImage next) {
        ClusterImage before = image.current();
        image.update(next);
        leadership.apply(before, next);
        groups.onImage(before, next);
    }

    private ControllerAccess access() {
        return new ControllerAccess() {
            @Override
            public <T> void submit(Function<Controller, T> decide, Consumer<T> then) {
                controller.submit(decide, result -> loop.execute(() -> then.accept(result)));
            }
        };
    }
}
