package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.Operation.Action;
import io.murmur.simulation.Operation.Delete;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request that a simulated client is about to send: one action, or a batch of actions of the same kind.
 *
 * @param sloppy whether a write may count acknowledgements from fallback nodes
 * @param batched whether to send GetAll, PutAll or, for deletes, Clear. The targets of a clear are all keys that
 *     clients use in that cache
 */
record SimulatedCall(NodeId coordinator, Consistency level, boolean sloppy, boolean batched, List<Target> targets) {

    /** Single-key requests are traced, to exercise tracing under every fault. */
    private static final boolean TRACED = true;

    /** A key and the action to perform on it. */
    record Target(Key key, Action action) {}

    static SimulatedCall of(NodeId coordinator, Consistency level, Key key, Action action) {
        return of(coordinator, level, false, key, action);
    }

    static SimulatedCall of(NodeId coordinator, Consistency level, boolean sloppy, Key key, Action action) {
        return new SimulatedCall(coordinator, level, sloppy, false, List.of(new Target(key, action)));
    }

    /** Returns a request that clears the cache containing {@code keys}. */
    static SimulatedCall clear(NodeId coordinator, List<Key> keys) {
        return new SimulatedCall(
                coordinator,
                Consistency.QUORUM,
                false,
                true,
                keys.stream().map(key -> new Target(key, new Delete())).toList());
    }

    boolean isClear() {
        return batched && targets.get(0).action() instanceof Delete;
    }

    /**
     * Builds the request for one attempt.
     *
     * @param origin identifies the operation, and is null if the client never retries
     */
    ClientRequest request(long id, long epoch, long deadlineNanos, @Nullable IdempotencyKey origin) {
        Target first = targets.get(0);
        Key key = first.key();
        return switch (first.action()) {
            case Get ignored ->
                batched
                        ? new ClientRequest.GetAll(id, epoch, deadlineNanos, keys(), level)
                        : new ClientRequest.Get(id, epoch, deadlineNanos, key, level, TRACED);
            case Put put ->
                batched
                        ? new ClientRequest.PutAll(
                                id,
                                epoch,
                                deadlineNanos,
                                entries(),
                                put.timeToLiveMillis(),
                                level,
                                sloppy,
                                origin,
                                List.of())
                        : new ClientRequest.Put(
                                id,
                                epoch,
                                deadlineNanos,
                                key,
                                TypedValue.string(bytes(put)),
                                put.timeToLiveMillis(),
                                level,
                                sloppy,
                                TRACED,
                                origin,
                                List.of());
            case Delete ignored ->
                batched
                        ? new ClientRequest.Clear(id, epoch, deadlineNanos, key.cache(), origin)
                        : new ClientRequest.Delete(id, epoch, deadlineNanos, key, level, sloppy, TRACED, origin);
        };
    }

    private List<Key> keys() {
        return targets.stream().map(Target::key).toList();
    }

    private List<ClientRequest.PutEntry> entries() {
        List<ClientRequest.PutEntry> entries = new ArrayList<>();
        for (Target target : targets) {
            if (target.action() instanceof Put put) {
                entries.add(new ClientRequest.PutEntry(target.key(), TypedValue.string(bytes(put))));
            }
        }
        return entries;
    }

    private static byte[] bytes(Put put) {
        return PaddedText.encode(put.value(), put.value().endsWith(PaddedText.LARGE_SUFFIX));
    }
}
