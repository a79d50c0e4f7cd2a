package io.murmur.scenarios;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage;
import io.murmur.quorum.lease.GrantedLeases;
import java.util.List;

/** Forwards to the leases that a shard has granted. */
abstract class AlteredGrantedLeases implements GrantedLeases {
    private final GrantedLeases leases;

    AlteredGrantedLeases(GrantedLeases leases) {
        this.leases = leases;
    }

    @Override
    public long grant(NodeId from, Key key, LeaseMessage.Ask ask) {
        return leases.grant(from, key, ask);
    }

    @Override
    public boolean delays(Key key, Version version) {
        return leases.delays(key, version);
    }

    @Override
    public boolean hasWaiting(Key key) {
        return leases.hasWaiting(key);
    }

    @Override
    public void await(List<Change> changes, Runnable task) {
        leases.await(changes, task);
    }

    @Override
    public void onRangeWriteStarted(Key rangeTombstone) {
        leases.onRangeWriteStarted(rangeTombstone);
    }

    @Override
    public void onRangeWriteEnded(Key rangeTombstone) {
        leases.onRangeWriteEnded(rangeTombstone);
    }

    @Override
    public void afterTermsOfOlderRings(Runnable task) {
        leases.afterTermsOfOlderRings(task);
    }

    @Override
    public void honourTermsBefore(long stoppedNanos) {
        leases.honourTermsBefore(stoppedNanos);
    }

    @Override
    public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToGrantor body) {
        leases.receive(from, message, body);
    }
}
