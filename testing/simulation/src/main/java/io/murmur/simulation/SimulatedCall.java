package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Origin;
import io.murmur.simulation.Operation.Action;
import io.murmur.simulation.Operation.Delete;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Call that a client is about to make: one target, or several of one kind in a batch.
 *
 * @param sloppy of a write, whether stand-ins may count
 * @param batched whether it is sent as GetAll or PutAll; of deletes, whether their keys are all that clients use of a cache, which is cleared
 */
record SimulatedCall(NodeId coordinator, Level level, boolean sloppy, boolean batched, List<Target> targets) {

    /** Calls of one key are traced, so that traces of all that may happen are made. */
    private static final boolean TRACED = true;

    /** A key and what is to be done to it. */
    record Target(Key key, Action action) {}

    static SimulatedCall of(NodeId coordinator, Level level, Key key, Action action) {
        return of(coordinator, level, false, key, action);
    }

    static SimulatedCall of(NodeId coordinator, Level level, boolean sloppy, Key key, Action action) {
        return new SimulatedCall(coordinator, level, sloppy, false, List.of(new Target(key, action)));
    }

    /** One that clears the cache of these keys. */
    static SimulatedCall clear(NodeId coordinator, List<Key> keys) {
        return new SimulatedCall(
                coordinator,
                Level.QUORUM,
                false,
                true,
                keys.stream().map(key -> new Target(key, new Delete())).toList());
    }

    boolean isClear() {
        return batched && targets.get(0).action() instanceof Delete;
    }

    /** @param origin the same however often it is asked */
    ClientRequest request(long id, long epoch, long deadlineNanos, Origin origin) {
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
                                id, epoch, deadlineNanos, entries(), put.timeToLiveMillis(), level, sloppy, origin)
                        : new ClientRequest.Put(
                                id,
                                epoch,
                                deadlineNanos,
                                key,
                                bytes(put),
                                put.timeToLiveMillis(),
                                level,
                                sloppy,
                                TRACED,
                                origin);
            case Delete ignored ->
                batched
                        ? new ClientRequest.Clear(id, epoch, deadlineNanos, key.cache(), origin)
                        : new ClientRequest.Delete(id, epoch, deadlineNanos, key, level, sloppy, TRACED, origin);
        };
    }

    private List<Key> keys() {
        return targets.stream().map(Target::key).toList();
    }

    private List<ClientRequest.Entry> entries() {
        List<ClientRequest.Entry> entries = new ArrayList<>();
        for (Target target : targets) {
            if (target.action() instanceof Put put) {
                entries.add(new ClientRequest.Entry(target.key(), bytes(put)));
            }
        }
        return entries;
    }

    private static byte[] bytes(Put put) {
        return put.value().getBytes(StandardCharsets.UTF_8);
    }
}
