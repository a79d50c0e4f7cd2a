package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.common.Deltas;
import io.murmur.spi.Storage.ReadOutcome;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Restores the proposals that arrive as {@link Deltas}, from this replica's cells. Confined to the shard's thread. */
final class DeltaParents {

    private final Replica replica;
    private final CasAcceptor acceptor;

    /**
     * The last proposal of each key whose write is pending. The slowest replica receives the next delta before its
     * parent is readable from storage. If the delta waited for that write, later requests would overtake the delta.
     */
    private final Map<Key, Cell> pending = new HashMap<>();

    DeltaParents(Replica replica, CasAcceptor acceptor) {
        this.replica = replica;
        this.acceptor = acceptor;
    }

    void onWriteStarted(PeerRequest.Accept accept) {
        if (!accept.isBlind() && Deltas.isLargeEnough(accept.cell())) {
            pending.put(accept.key(), accept.cell());
        }
    }

    void onWriteEnded(PeerRequest.Accept accept) {
        if (!pending.isEmpty()) {
            pending.remove(accept.key(), accept.cell());
        }
    }

    /**
     * Rebuilds the whole proposal from a delta and its parent cell, without disk I/O. Returns null if the caller must
     * use {@link #restore} instead.
     */
    PeerRequest.@Nullable Accept restoreFromMemory(PeerRequest.Accept delta) {
        if (isParentPending(delta)) {
            return Deltas.decode(delta, pending.get(delta.key()));
        }
        ReadOutcome.Found found = replica.readFromMemory(delta.key(), false);
        return found == null ? null : Deltas.decode(delta, found.cell());
    }

    /**
     * Restores a proposal, and calls one of the callbacks. Reads the disk if necessary.
     *
     * @param onMissing called if this replica lacks the parent cell. Receives the conflicting version if the replica
     *     would also reject the whole proposal, and otherwise null.
     */
    void restore(
            PeerRequest.Accept delta, Consumer<PeerRequest.Accept> onRestored, Consumer<@Nullable Version> onMissing) {
        Key key = delta.key();
        Consumer<ReadOutcome> onRead = outcome -> {
            Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
            PeerRequest.Accept whole = Deltas.decode(delta, isParentPending(delta) ? pending.get(key) : held);
            if (whole == null) {
                onMissing.accept(findConflict(delta, held == null ? Version.ZERO : held.version()));
            } else {
                onRestored.accept(whole);
            }
        };
        ReadOutcome known = isParentPending(delta) ? ReadOutcome.Found.NOTHING : replica.readFromMemory(key, false);
        if (known == null) {
            replica.read(key, false, onRead);
        } else {
            onRead.accept(known);
        }
    }

    private boolean isParentPending(PeerRequest.Accept delta) {
        Cell cell = pending.get(delta.key());
        return cell != null && cell.version().equals(delta.links().getFirst().parent());
    }

    private @Nullable Version findConflict(PeerRequest.Accept delta, Version held) {
        Version ballot = delta.cell().version();
        if (held.equals(ballot) || acceptor.wasAccepted(delta.key(), ballot)) {
            // A duplicate must not be rejected.
            return null;
        }
        Version promised = acceptor.preemptingBallot(delta.key(), ballot);
        Version newestAllowed =
                delta.condition() == null ? ballot : delta.condition().version();
        return promised == null && held.isAfter(newestAllowed) ? held : promised;
    }
}
