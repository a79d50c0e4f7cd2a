package io.murmur.quorum.replica;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Delays the requests that would make this replica reject its own node's proposal, while the only other live replica
 * accepts or rejects that proposal. Both replicas then accept the proposal, or neither does. The delay only avoids an
 * unknown outcome, and correctness does not depend on it. Confined to the shard's thread.
 *
 * <p>A request waits only for a lower ballot, so two replicas never wait for each other. The requests of transactions
 * do not wait, because they may hold the key's lock on the other replica.
 */
final class HeldKeys {

    private record Hold(Version ballot, List<Runnable> waiting) {}

    private final Map<Key, Hold> holds = new HashMap<>();

    /** Holds a key until the returned task runs. Does nothing if the key is already held. */
    Runnable hold(Key key, Version ballot) {
        Hold hold = new Hold(ballot, new ArrayList<>(0));
        holds.putIfAbsent(key, hold);
        return () -> {
            if (holds.remove(key, hold)) {
                hold.waiting().forEach(Runnable::run);
            }
        };
    }

    /** Returns whether a read would overtake a request that is waiting. */
    boolean hasWaiting(Key key) {
        Hold hold = holds.isEmpty() ? null : holds.get(key);
        return hold != null && !hold.waiting().isEmpty();
    }

    boolean mustWait(PeerRequest request) {
        Hold hold = holds.isEmpty() ? null : holds.get(request.key());
        return hold != null
                && switch (request) {
                    case PeerRequest.Write write -> write.cell().version().isAfter(hold.ballot());
                    case PeerRequest.Prepare prepare -> prepare.ballot().isAfter(hold.ballot());
                    case PeerRequest.Accept accept -> accept.cell().version().isAfter(hold.ballot());
                    case PeerRequest.Lookup ignored -> !hold.waiting().isEmpty();
                    case PeerRequest.PrepareClear ignored -> false;
                    case PeerRequest.Hint ignored -> false;
                    case PeerRequest.Lock ignored -> false;
                };
    }

    /** Runs a task when a held key is released. */
    void await(Key key, Runnable task) {
        Objects.requireNonNull(holds.get(key)).waiting().add(task);
    }
}
