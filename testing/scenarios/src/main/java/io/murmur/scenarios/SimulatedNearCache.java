package io.murmur.scenarios;

import io.murmur.client.internal.near.LocalCopies;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.ClientProcess;
import io.murmur.simulation.NearCacheClient;
import io.murmur.simulation.Operation;
import io.murmur.simulation.SimulatedClient;
import io.murmur.simulation.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A near cache that runs the Java client's rules ({@link LocalCopies}) and uses all its keys continuously. It reads an
 * invalidated key immediately, because an early read is the most likely to be stale.
 */
final class SimulatedNearCache implements NearCacheClient {

    /** The staleness bound. */
    static final Duration MAX_STALENESS = Duration.ofSeconds(1);

    private static final Duration TIMEOUT = Duration.ofMillis(500);
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final World world;
    private final ClientProcess client;
    private final List<Key> keys;
    private final Supplier<NodeId> feedNodes;
    private final Supplier<NodeId> coordinators;
    private final LocalCopies copies;
    private final Map<Key, CachedCopy> entries = new HashMap<>();
    private final Map<CachedCopy, Operation> lastHits = new LinkedHashMap<>();
    private int reads;

    private final class CachedCopy extends LocalCopies.Copy {
        private final NodeId coordinator = coordinators.get();
        private final long readNanos = world.nowNanos();

        /** Null while the read is in flight. */
        private Operation.@Nullable Read result;

        CachedCopy(LocalCopies copies, Key key, long nowNanos) {
            copies.super(key, nowNanos);
        }
    }

    /**
     * Starts a near cache of {@code keys}, which must belong to one cache.
     *
     * @param feedNodes chooses the node to ask for invalidations, initially and after each failure
     * @param coordinators chooses the coordinator of each read
     */
    SimulatedNearCache(World world, List<Key> keys, Supplier<NodeId> feedNodes, Supplier<NodeId> coordinators) {
        this.world = world;
        this.keys = keys;
        this.feedNodes = feedNodes;
        this.coordinators = coordinators;
        this.copies = new LocalCopies(keys.getFirst().cache(), MAX_STALENESS);
        this.client = ClientProcess.start(world, "^", NAME);
        pollAnotherNode();
    }

    private void pollAnotherNode() {
        world.after(RETRY_DELAY, () -> poll(feedNodes.get()));
    }

    private void poll(NodeId node) {
        long sentNanos = world.nowNanos();
        client.send(node, TIMEOUT, (id, deadline) -> copies.request(id, world.ringEpoch(), deadline), answer -> {
            if (ClientProcess.resultOf(answer) instanceof ClientReply.Invalidations reply) {
                copies.apply(reply, sentNanos, world.nowNanos());
                poll(node);
            } else {
                pollAnotherNode();
            }
            keys.forEach(this::get);
        });
    }

    /** Returns the local result for a key. On a miss, starts a read and returns null. */
    Operation.@Nullable Read get(Key key) {
        CachedCopy entry = entries.get(key);
        if (entry != null) {
            Operation.Read result = entry.result;
            if (result == null) {
                return null;
            }
            entry.renew();
            long ageNanos = entry.ageNanos(world.nowNanos());
            if (ageNanos < MAX_STALENESS.toNanos()) {
                recordHit(key, entry, result, world.nowNanos() - ageNanos);
                return result;
            }
            entry.release();
        }
        read(key);
        return null;
    }

    private void recordHit(Key key, CachedCopy entry, Operation.Read result, long sinceNanos) {
        if (sinceNanos > entry.readNanos) {
            Operation hit = new Operation(
                    NAME,
                    entry.coordinator,
                    key,
                    Consistency.LOCAL_QUORUM,
                    false,
                    new Operation.Get(),
                    sinceNanos,
                    world.nowNanos(),
                    result);
            if (lastHits.put(entry, hit) == null) {
                world.count("near-cache copies renewed");
            }
        }
    }

    private void read(Key key) {
        CachedCopy entry = new CachedCopy(copies, key, world.nowNanos());
        entries.put(key, entry);
        reads++;
        ClientProcess.RequestFactory get =
                (id, deadline) -> new ClientRequest.Get(id, world.ringEpoch(), deadline, key, Consistency.LOCAL_QUORUM);
        client.send(entry.coordinator, TIMEOUT, get, reply -> {
            if (ClientProcess.resultOf(reply) instanceof ClientReply.Value value) {
                Cell.Live cell = value.cell();
                entry.complete(value.seen(), cell == null ? Cell.NEVER : cell.expiresAtMillis(), world.nowNanos());
                entry.result = SimulatedClient.read(value);
            } else {
                entry.release();
                entries.remove(key);
            }
        });
    }

    /** Returns the number of reads sent to the cluster. */
    int reads() {
        return reads;
    }

    @Override
    public List<Operation> hits() {
        return new ArrayList<>(lastHits.values());
    }
}
