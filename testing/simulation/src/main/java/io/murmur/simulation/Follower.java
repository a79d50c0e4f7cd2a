package io.murmur.simulation;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Client that follows every change to a cache, by way of one node while that answers, and then of another. It must never be told of an older version of a key after a newer one, and when all has
 * come to rest it must know of each key what the cluster holds. Beside a {@link PlainLoad}, a value that comes with its key is noted as a read at QUORUM, and so is checked as all reads are.
 */
final class Follower {

    private static final Duration PATIENCE = Duration.ofMillis(1_500);
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** So few that it is often in the midst of them when a node fails. */
    private static final int MOST_KEYS = 5;

    /** Time for whatever expires to expire, and to be told of when the owner whose turn it is has died. */
    private static final Duration TO_REST = Duration.ofSeconds(30);

    private static final Duration LONGEST_WAY_TO_REST = Duration.ofMinutes(5);

    private final World world;
    private final ClientEnvironment environment;
    private final String cache;
    private final List<Key> keys;
    private final Supplier<List<NodeId>> nodes;
    private final RandomGenerator random;
    private final boolean areValuesEvicted;
    private final Consumer<Operation> reads;
    private final Map<Key, ClientReply.Value> told = new HashMap<>();
    private final List<Violation> violations = new ArrayList<>();
    private ChangePosition position;

    /** Keys that are still to be read before it goes on. */
    private List<Key> unread = List.of();

    private @Nullable ChangePosition next;
    private @Nullable NodeId node;
    private @Nullable Timer patience;
    private long lastId;
    private long askedNanos;
    private boolean isCaughtUp;
    private boolean isComparing;
    private boolean isOver;

    private Follower(
            World world,
            Supplier<List<NodeId>> nodes,
            boolean areValuesEvicted,
            NodeId id,
            String cache,
            List<Key> keys,
            Consumer<Operation> reads) {
        this.world = world;
        this.reads = reads;
        this.random = world.stream();
        this.environment = world.addClient(id, "follower of " + cache, this::receive);
        this.cache = cache;
        this.keys = keys.stream().filter(key -> key.cache().equals(cache)).toList();
        this.nodes = nodes;
        this.areValuesEvicted = areValuesEvicted;
        this.position = ChangePosition.START;
    }

    /** Starts one for each cache, in a run that has followers. */
    static List<Follower> startAll(Load.Place place, List<Key> keys, Consumer<Operation> reads) {
        return place.settings().areChangesFollowed()
                ? startAll(place.world(), place.coordinators(), place.settings().areValuesEvicted(), keys, reads)
                : List.of();
    }

    /** Starts one for each cache. */
    static List<Follower> startAll(World world, List<NodeId> nodes, List<Key> keys) {
        return startAll(world, () -> nodes, false, keys, read -> {});
    }

    private static List<Follower> startAll(
            World world,
            Supplier<List<NodeId>> nodes,
            boolean areValuesEvicted,
            List<Key> keys,
            Consumer<Operation> reads) {
        List<Follower> all = new ArrayList<>();
        for (String cache : new TreeSet<>(ClusterScenario.CACHES.keySet())) {
            NodeId id = Topology.idOf("=", all.size() + 1);
            Follower follower = new Follower(world, nodes, areValuesEvicted, id, cache, keys, reads);
            follower.environment.timers().after(PAUSE, follower::ask);
            all.add(follower);
        }
        return all;
    }

    private void ask() {
        if (isOver) {
            return;
        }
        List<NodeId> all = nodes.get();
        NodeId asked = node == null || !all.contains(node) ? all.get(random.nextInt(all.size())) : node;
        node = asked;
        askedNanos = world.nowNanos();
        lastId++;
        long deadlineNanos = environment.clock().monotonicNanos() + PATIENCE.toNanos();
        environment
                .network()
                .send(
                        asked,
                        unread.isEmpty()
                                ? position.request(
                                        lastId,
                                        world.ringEpoch(),
                                        deadlineNanos,
                                        cache,
                                        MOST_KEYS,
                                        ClientRequest.GetChanges.ALL_SHARES)
                                : new ClientRequest.GetAll(
                                        lastId, world.ringEpoch(), deadlineNanos, unread, Level.QUORUM, false));
        patience = environment.timers().after(PATIENCE, this::askAnother);
    }

    private void askAnother() {
        node = null;
        ask();
    }

    private void receive(NodeId from, Message message) {
        if (message.id() != lastId || isOver) {
            return;
        }
        Objects.requireNonNull(patience).cancel();
        lastId++;
        if (message instanceof ClientReply.Many many) {
            take(many.results());
        } else if (((ClientReply.One) message).result() instanceof ClientReply.Failed) {
            node = null;
        } else if (!isComparing) {
            take(from, ((ClientReply.One) message).result());
        }
        environment.timers().after(unread.isEmpty() && isCaughtUp ? PAUSE : Duration.ZERO, this::ask);
    }

    private void take(NodeId from, ClientReply.Result result) {
        ChangePosition.Step step = position.take(result);
        if (step.isAnew()) {
            world.count("followers that began anew");
            told.clear();
        }
        world.count(step.next().isLookingThrough() ? "looks through a cache" : "looks into a journal");
        isCaughtUp = result instanceof ClientReply.ChangedKeys changed
                && changed.journal() != 0
                && changed.isWhole()
                && changed.keys().isEmpty();
        unread = new ArrayList<>();
        for (Key key : step.keys().stream().distinct().toList()) {
            ClientReply.Value value = step.values().get(key);
            if (value == null) {
                unread.add(key);
            } else {
                world.count("changes told with their values");
                take(key, value);
                reads.accept(new Operation(
                        "follower",
                        from,
                        key,
                        Level.QUORUM,
                        false,
                        new Operation.Get(),
                        askedNanos,
                        world.nowNanos(),
                        SimulatedClient.read(value)));
            }
        }
        next = step.next();
        goOnIfRead();
    }

    private void goOnIfRead() {
        if (unread.isEmpty() && next != null) {
            position = next;
            next = null;
        }
    }

    private void take(List<ClientReply.Result> results) {
        List<Key> failed = new ArrayList<>();
        for (int i = 0; i < unread.size(); i++) {
            if (results.get(i) instanceof ClientReply.Value value) {
                take(unread.get(i), value);
            } else {
                failed.add(unread.get(i));
            }
        }
        if (!failed.isEmpty()) {
            node = null;
        }
        unread = failed;
        goOnIfRead();
        isOver = isComparing && failed.isEmpty();
    }

    private void take(Key key, ClientReply.Value value) {
        ClientReply.Value former = told.get(key);
        if (isComparing) {
            compare(key, former, value);
            return;
        }
        world.count("changes told");
        Version before = former == null ? null : former.seen();
        if (before != null && (value.seen() == null || before.isAfter(value.seen()))) {
            violations.add(new Violation(
                    "a follower is never told of an older version after a newer one",
                    key + ": " + value + " after " + former));
        }
        told.put(key, value);
    }

    private void compare(Key key, ClientReply.@Nullable Value known, ClientReply.Value held) {
        Object mine = known == null || known.cell() == null ? "nothing" : known.cell();
        Object theirs = held.cell() == null ? "nothing" : held.cell();
        boolean mayBeEvicted = areValuesEvicted && held.cell() == null;
        if (!mine.equals(theirs) && !mayBeEvicted) {
            violations.add(new Violation(
                    "a follower is told of every change", key + " holds " + theirs + ", and it was told of " + mine));
        }
    }

    /** Lets it come to rest, once all faults have ended, and compares what it was told with what there is. */
    List<Violation> end() {
        world.run(TO_REST);
        boolean isAtRest = world.runUntil(() -> isCaughtUp && unread.isEmpty(), LONGEST_WAY_TO_REST);
        isComparing = true;
        isOver = keys.isEmpty();
        unread = keys;
        next = null;
        if (!isAtRest || !world.runUntil(() -> isOver, LONGEST_WAY_TO_REST)) {
            violations.add(new Violation("a follower comes to rest", "at " + position));
        }
        isOver = true;
        return violations;
    }
}
