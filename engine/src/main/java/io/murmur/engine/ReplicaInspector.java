package io.murmur.engine;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Message;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.murmur.spi.RingSource;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a key from each of its replicas and reports what each one stores. Sends ordinary read requests, also to the
 * local replica, but never writes or repairs. Use it only on the shard's thread.
 */
public final class ReplicaInspector {

    private final Environment environment;

    /** How long to wait for replies. */
    private final Duration timeout;

    public ReplicaInspector(Environment environment, Duration timeout) {
        this.environment = environment;
        this.timeout = timeout;
    }

    /** The parts of the node that the inspector uses. */
    record Environment(
            Clock clock, Timers timers, Network network, PeerCalls calls, Liveness liveness, RingSource ring) {}

    /**
     * One replica's response. {@code isNext} marks a node that becomes a replica only after the current ring change.
     */
    public record Copy(NodeId owner, boolean isNext, Response response) {}

    /** The outcome of reading from one replica. */
    public sealed interface Response {
        /** A successful read. The cell is null if the replica does not have the key. */
        record Stored(@Nullable Cell cell) implements Response {}

        /** A failed read, with a human-readable reason. */
        record Failed(String reason) implements Response {}
    }

    /**
     * The responses of all replicas.
     *
     * @param ring the ring used to find the replicas
     * @param copies the current replicas in preference order, followed by the next owners of a moving partition
     */
    public record Result(Ring ring, int partition, List<Copy> copies) {

        /** Returns the cell with the highest version, or null if no replica returned one. */
        public @Nullable Cell newest() {
            Cell newest = null;
            for (Copy copy : copies) {
                if (copy.response() instanceof Response.Stored stored) {
                    newest = Cell.merge(newest, stored.cell());
                }
            }
            return newest;
        }
    }

    /**
     * Reads a key from all its replicas, including the next owners if the partition is moving.
     *
     * @param key a key of this shard
     * @param replicas the replication factor of the key's cache
     * @param callback called once, when all replicas have replied or the timeout has expired
     */
    public void inspect(Key key, int replicas, Consumer<Result> callback) {
        Ring ring = environment.ring().current();
        int partition = ring.partitionOf(key.slot());
        Replication replication = ring.replication(key.cache(), replicas);
        List<NodeId> owners = ring.owners(partition, replication.current());
        Set<NodeId> all = new LinkedHashSet<>(owners);
        all.addAll(ring.nextOwners(partition, replication));
        Map<NodeId, Response> responses = new HashMap<>();
        List<Long> ids = new ArrayList<>();
        Timer[] timer = new Timer[1];
        Runnable complete = () -> {
            if (timer[0] != null) {
                timer[0].cancel();
            }
            callback.accept(new Result(
                    ring,
                    partition,
                    all.stream()
                            .map(owner -> new Copy(
                                    owner,
                                    !owners.contains(owner),
                                    responses.getOrDefault(
                                            owner, new Response.Failed("no reply within " + Units.duration(timeout)))))
                            .toList()));
        };
        long deadlineNanos = environment.clock().monotonicNanos() + timeout.toNanos();
        for (NodeId owner : all) {
            if (!environment.liveness().isAlive(owner)) {
                responses.put(owner, new Response.Failed("node is unreachable"));
                continue;
            }
            long id = environment.calls().open((from, reply) -> {
                if (from.equals(owner) && responses.putIfAbsent(owner, response(reply)) == null) {
                    environment.calls().close(reply.id());
                    if (responses.size() == all.size()) {
                        complete.run();
                    }
                }
            });
            ids.add(id);
            environment
                    .network()
                    .send(owner, new PeerRequest.Read(id, ring.ownershipEpoch(partition), deadlineNanos, key));
        }
        if (responses.size() == all.size()) {
            complete.run();
            return;
        }
        timer[0] = environment.timers().after(timeout, () -> {
            ids.forEach(environment.calls()::close);
            complete.run();
        });
    }

    private static Response response(Message.Reply reply) {
        return switch (reply) {
            case PeerReply.ReadReply read -> new Response.Stored(read.cell());
            case PeerReply.Refused refused ->
                new Response.Failed("read rejected: " + refused.failure().message());
            default -> new Response.Failed("unexpected reply type");
        };
    }
}
