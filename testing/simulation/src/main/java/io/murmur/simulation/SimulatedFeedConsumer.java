package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated change-feed consumer of one cache, which fails over to another node when a request fails. It must never
 * receive an older version of a key after a newer one, and its final view must match the cluster's data.
 *
 * <p>In a {@link PlainWorkload}, each value delivered in the feed is also recorded and checked as a QUORUM read.
 */
final class SimulatedFeedConsumer {

    private static final Duration TIMEOUT = Duration.ofMillis(1_500);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** The page size, kept small so that node failures often interrupt a sequence of pages. */
    private static final int MAX_KEYS_PER_PAGE = 5;

    /** Long enough for all TTLs to elapse and be reported, even if the responsible replica has died. */
    private static final Duration EXPIRY_WAIT = Duration.ofSeconds(30);

    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(5);

    private final World world;
    private final ClientProcess client;
    private final String cache;
    private final List<Key> keys;
    private final Supplier<List<NodeId>> nodes;
    private final RandomGenerator random;
    private final boolean areValuesEvicted;
    private final Consumer<Operation> reads;
    private final Map<Key, ClientReply.Value> received = new HashMap<>();
    private final List<Violation> violations = new ArrayList<>();
    private ChangePosition position;

    /** The states received, in one list for each start from a snapshot. */
    private final List<List<FeedOrderCheck.Delivery>> deliveries = new ArrayList<>();

    /** Changed keys whose values must be read before the position advances. */
    private List<Key> unread = List.of();

    private @Nullable ChangePosition next;
    private @Nullable NodeId node;
    private long requestNanos;
    private boolean isCaughtUp;
    private boolean isComparing;
    private boolean isStopped;

    private SimulatedFeedConsumer(
            World world,
            Supplier<List<NodeId>> nodes,
            boolean areValuesEvicted,
            NodeId id,
            String cache,
            List<Key> keys,
            Consumer<Operation> reads) {
        this.world = world;
        this.reads = reads;
        this.random = world.newRandom();
        this.client = new ClientProcess(world, id, "consumer of " + cache);
        this.cache = cache;
        this.keys = keys.stream().filter(key -> key.cache().equals(cache)).toList();
        this.nodes = nodes;
        this.areValuesEvicted = areValuesEvicted;
        this.position = ChangePosition.START;
        deliveries.add(new ArrayList<>());
    }

    /** Starts one consumer per cache if the scenario enables the change feed. */
    static List<SimulatedFeedConsumer> startAll(Workload.Context context, List<Key> keys, Consumer<Operation> reads) {
        return context.settings().hasConsumers()
                ? startAll(
                        context.world(),
                        context.coordinators(),
                        context.settings().areValuesEvicted(),
                        keys,
                        reads)
                : List.of();
    }

    /** Starts one consumer per cache. */
    static List<SimulatedFeedConsumer> startAll(World world, List<NodeId> nodes, List<Key> keys) {
        return startAll(world, () -> nodes, false, keys, read -> {});
    }

    private static List<SimulatedFeedConsumer> startAll(
            World world,
            Supplier<List<NodeId>> nodes,
            boolean areValuesEvicted,
            List<Key> keys,
            Consumer<Operation> reads) {
        List<SimulatedFeedConsumer> all = new ArrayList<>();
        for (String cache : ClusterScenario.CACHES.keySet()) {
            NodeId id = Topology.idOf("=", all.size() + 1);
            SimulatedFeedConsumer consumer =
                    new SimulatedFeedConsumer(world, nodes, areValuesEvicted, id, cache, keys, reads);
            world.after(POLL_INTERVAL, consumer::poll);
            all.add(consumer);
        }
        return all;
    }

    private void poll() {
        if (isStopped) {
            return;
        }
        List<NodeId> all = nodes.get();
        NodeId target = node == null || !all.contains(node) ? pick(random, all) : node;
        node = target;
        requestNanos = world.nowNanos();
        client.send(target, TIMEOUT, this::request, reply -> receive(target, reply));
    }

    private ClientRequest request(long id, long deadlineNanos) {
        long epoch = world.ringEpoch();
        return unread.isEmpty()
                ? position.request(
                        id, epoch, deadlineNanos, cache, MAX_KEYS_PER_PAGE, ClientRequest.GetChanges.ALL_SHARES)
                : new ClientRequest.GetAll(id, epoch, deadlineNanos, unread, Consistency.QUORUM, false);
    }

    private void receive(NodeId from, @Nullable ClientReply message) {
        if (message == null || isStopped) {
            node = null;
            poll();
            return;
        }
        if (message instanceof ClientReply.Many many) {
            handle(many.results());
        } else if (((ClientReply.One) message).result() instanceof ClientReply.Failed) {
            node = null;
        } else if (!isComparing) {
            handle(from, ((ClientReply.One) message).result());
        }
        world.after(unread.isEmpty() && isCaughtUp ? POLL_INTERVAL : Duration.ZERO, this::poll);
    }

    private void handle(NodeId from, ClientReply.Result result) {
        ChangePosition.PollResult step = position.advance(result);
        if (step.restart() != null) {
            world.count("consumers restarted from a snapshot");
            received.clear();
            deliveries.add(new ArrayList<>());
        }
        world.count(step.next().isScanning() ? "change-feed scan pages" : "change-feed journal polls");
        isCaughtUp = result instanceof ClientReply.ChangedKeys changed
                && changed.journal() != 0
                && changed.isContiguous()
                && changed.keys().isEmpty();
        unread = new ArrayList<>();
        for (Key key : step.keys().stream().distinct().toList()) {
            ClientReply.Value value = step.values().get(key);
            if (value == null) {
                unread.add(key);
            } else {
                world.count("changes delivered with their values");
                handle(key, value);
                reads.accept(new Operation(
                        "consumer",
                        from,
                        key,
                        Consistency.QUORUM,
                        false,
                        new Operation.Get(),
                        requestNanos,
                        world.nowNanos(),
                        SimulatedClient.read(value)));
            }
        }
        next = step.next();
        advanceIfAllRead();
    }

    private void advanceIfAllRead() {
        if (unread.isEmpty() && next != null) {
            position = next;
            next = null;
        }
    }

    private void handle(List<ClientReply.Result> results) {
        List<Key> failed = new ArrayList<>();
        for (int i = 0; i < unread.size(); i++) {
            if (results.get(i) instanceof ClientReply.Value value) {
                handle(unread.get(i), value);
            } else {
                failed.add(unread.get(i));
            }
        }
        if (!failed.isEmpty()) {
            node = null;
        }
        unread = failed;
        advanceIfAllRead();
        isStopped = isComparing && failed.isEmpty();
    }

    private void handle(Key key, ClientReply.Value value) {
        if (isComparing) {
            compare(key, received.get(key), value);
            return;
        }
        world.count("changes delivered");
        deliveries
                .getLast()
                .add(new FeedOrderCheck.Delivery(key, value.seen(), value.cell() != null, world.nowNanos()));
        received.put(key, value);
    }

    private void compare(Key key, ClientReply.@Nullable Value known, ClientReply.Value stored) {
        Object consumerValue = known == null || known.cell() == null ? "nothing" : asWritten(known.cell());
        Object clusterValue = stored.cell() == null ? "nothing" : asWritten(stored.cell());
        boolean mayBeEvicted = areValuesEvicted && stored.cell() == null;
        if (!consumerValue.equals(clusterValue) && !mayBeEvicted) {
            violations.add(new Violation(
                    "a consumer receives every change",
                    key + " holds " + clusterValue + ", but the consumer has " + consumerValue));
        }
    }

    /** Returns the cell that the last change wrote. Rewrites give it newer versions, which the feed does not report. */
    private static Cell asWritten(Cell.Live cell) {
        return new Cell.Live(cell.lastChange(), cell.expiresAtMillis(), cell.value());
    }

    /**
     * Waits until the consumer has caught up, and compares its view with the cluster. Call after all faults have ended.
     */
    List<Violation> finishAndCheck(FeedOrderCheck order) {
        world.run(EXPIRY_WAIT);
        boolean hasCaughtUp = world.runUntil(() -> isCaughtUp && unread.isEmpty(), CATCH_UP_TIMEOUT);
        isComparing = true;
        isStopped = keys.isEmpty();
        unread = keys;
        next = null;
        if (!hasCaughtUp || !world.runUntil(() -> isStopped, CATCH_UP_TIMEOUT)) {
            violations.add(new Violation("a consumer catches up", "at " + position));
        }
        isStopped = true;
        deliveries.forEach(sinceSnapshot -> violations.addAll(order.check(sinceSnapshot)));
        return violations;
    }
}
