package io.murmur.scenarios;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.quorum.lease.HeldLeases;
import org.jspecify.annotations.Nullable;

/** Forwards to the leases that a shard holds. */
abstract class AlteredHeldLeases implements HeldLeases {
    private final HeldLeases leases;

    AlteredHeldLeases(HeldLeases leases) {
        this.leases = leases;
    }

    @Override
    public void onRead(Key key) {
        leases.onRead(key);
    }

    @Override
    public boolean mayHaveLease(Key key) {
        return leases.mayHaveLease(key);
    }

    @Override
    public @Nullable Request ask(Key key) {
        return leases.ask(key);
    }

    @Override
    public void onReply(NodeId from, Key key, Request request, PeerReply.DigestReply reply, long uptimeNanos) {
        leases.onReply(from, key, request, reply, uptimeNanos);
    }

    @Override
    public @Nullable Lease find(Key key, @Nullable Cell cell) {
        return leases.find(key, cell);
    }

    @Override
    public void release(Key key) {
        leases.release(key);
    }

    @Override
    public void onChange(Key key) {
        leases.onChange(key);
    }

    @Override
    public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToHolder body) {
        leases.receive(from, message, body);
    }

    @Override
    public void stop() {
        leases.stop();
    }
}
