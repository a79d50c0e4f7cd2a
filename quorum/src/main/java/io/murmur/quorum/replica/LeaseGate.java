package io.murmur.quorum.replica;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.GrantedLeases.Change;
import io.murmur.spi.VotedKey;
import java.util.List;

/**
 * Applies the rule of read leases to a replica's requests: no change of a leased key is admitted. The later requests
 * for the key queue behind a waiting change, but reads do so only behind a client's plain write. Confined to the
 * shard's thread.
 */
final class LeaseGate {

    private final GrantedLeases leases;
    private final Multiset<Key> waitingClientWrites = HashMultiset.create();

    LeaseGate(GrantedLeases leases) {
        this.leases = leases;
    }

    /** Returns whether a request must {@link #await} its turn. If not, the caller must serve it in the current task. */
    boolean delays(PeerRequest request) {
        Key key = request.key();
        Version version = request.changeVersion();
        if (version != null) {
            return leases.delays(key, version);
        }
        return leases.hasWaiting(key)
                && (!(request instanceof PeerRequest.Lookup) || waitingClientWrites.contains(key));
    }

    void await(PeerRequest request, Runnable retry) {
        Key key = request.key();
        Version version = request.changeVersion();
        int clientWrites = request instanceof PeerRequest.Write write && write.origin() != null ? 1 : 0;
        waitingClientWrites.add(key, clientWrites);
        leases.await(List.of(new Change(key, version == null ? Version.ZERO : version)), () -> {
            waitingClientWrites.remove(key, clientWrites);
            retry.run();
        });
    }

    /** Returns whether a vote must wait. An open vote prevents new leases, so its outcome need not. */
    boolean delays(List<VotedKey> keys, Version id) {
        for (VotedKey key : keys) {
            if (key.cell() != null && leases.delays(key.key(), id)) {
                return true;
            }
        }
        return false;
    }

    void await(List<VotedKey> keys, Version id, Runnable retry) {
        leases.await(
                keys.stream()
                        .filter(key -> key.cell() != null)
                        .map(key -> new Change(key.key(), id))
                        .toList(),
                retry);
    }

    /** Records that a cell is being passed to the storage. {@link #onWriteEnded} must follow for a range tombstone. */
    void onWriteStarted(Key key, Version version) {
        Invariants.check(!leases.delays(key, version), "a key would change under a read lease");
        if (RangeTombstone.isKey(key)) {
            leases.onRangeWriteStarted(key);
        }
    }

    void onWriteEnded(Key key) {
        if (RangeTombstone.isKey(key)) {
            leases.onRangeWriteEnded(key);
        }
    }
}
