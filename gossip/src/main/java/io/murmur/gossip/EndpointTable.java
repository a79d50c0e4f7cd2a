package io.murmur.gossip;

import io.murmur.model.NodeId;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointState;
import io.murmur.peer.GossipMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds the local gossip state and the newest known state of every other node, ordered by update time. States are
 * compared by generation, then by heartbeat and version, so lost, duplicated or reordered messages never revert the
 * table.
 *
 * <p>Ignores generations too high to be superseded, removed nodes during their quarantine, and nodes beyond the maximum
 * that a message can list.
 */
final class EndpointTable {

    /**
     * The highest generation accepted from gossip; low enough that incrementing it cannot overflow. The limit does not
     * depend on the time: a node that once started with its clock far ahead keeps its high generation.
     */
    static final long MAX_GENERATION = Long.MAX_VALUE / 2;

    private final Map<NodeId, Endpoint> endpoints = new HashMap<>();
    /** The same endpoints, in order of discovery. */
    private final List<Endpoint> peers = new ArrayList<>();

    private final RemovedNodes quarantine;

    private final Function<EndpointState, Endpoint> endpointFactory;
    private final EndpointTableListener listener;

    private EndpointDigest localDigest;
    private EndpointAttributes localAttributes;
    private @Nullable Endpoint newest;
    private @Nullable Endpoint oldest;

    /** The arrival time of the message being processed. */
    private long nowNanos;

    private long wallMillis;

    private @Nullable EndpointDigest newerRing;

    /**
     * Creates a table that contains only the local node.
     *
     * @param endpointFactory creates the entry for a newly discovered node
     */
    EndpointTable(
            EndpointState localState,
            GossipSettings settings,
            Function<EndpointState, Endpoint> endpointFactory,
            EndpointTableListener listener) {
        this.localDigest = localState.digest();
        this.localAttributes = localState.attributes();
        this.quarantine = new RemovedNodes(settings.quarantine().toNanos());
        this.endpointFactory = endpointFactory;
        this.listener = listener;
    }

    NodeId self() {
        return localDigest.node();
    }

    EndpointDigest localDigest() {
        return localDigest;
    }

    EndpointState localState() {
        return new EndpointState(localDigest, localAttributes);
    }

    @Nullable
    Endpoint get(NodeId node) {
        return endpoints.get(node);
    }

    /** Returns all known nodes except the local one. */
    List<Endpoint> peers() {
        return peers;
    }

    /** Returns the most recently updated endpoint, or null. Iterate with {@link Endpoint#older}. */
    @Nullable
    Endpoint newest() {
        return newest;
    }

    /** Returns the least recently updated endpoint, or null. Iterate with {@link Endpoint#newer}. */
    @Nullable
    Endpoint oldest() {
        return oldest;
    }

    // ---- local state

    void incrementHeartbeat() {
        updateLocalDigest(localDigest.version(), localDigest.ringEpoch());
    }

    void ringEpoch(long epoch) {
        if (epoch > localDigest.ringEpoch()) {
            updateLocalDigest(localDigest.version(), epoch);
        }
    }

    void attributes(EndpointAttributes next) {
        if (!next.member().id().equals(self())) {
            throw new IllegalArgumentException("attributes do not belong to the local node: " + next.member());
        }
        localAttributes = next;
        updateLocalDigest(localDigest.version() + 1, localDigest.ringEpoch());
    }

    EndpointAttributes localAttributes() {
        return localAttributes;
    }

    /** Updates the local digest. Every change also increments the heartbeat, so that heartbeats order all updates. */
    private void updateLocalDigest(long version, long ringEpoch) {
        localDigest =
                new EndpointDigest(self(), localDigest.generation(), localDigest.heartbeat() + 1, version, ringEpoch);
    }

    // ---- merging remote state

    /** Sets the current time for subsequent merges, and expires old quarantine entries. */
    void setTime(long monotonicNanos, long nowMillis) {
        nowNanos = monotonicNanos;
        wallMillis = nowMillis;
        quarantine.expire(monotonicNanos);
    }

    /** Merges a digest, and returns whether the node's full state should be requested. */
    boolean merge(EndpointDigest reported, NodeId from) {
        if (isIgnored(reported)) {
            return false;
        }
        if (reported.node().equals(self())) {
            mergeLocalDigest(reported);
            return false;
        }
        recordRingEpoch(reported);
        Endpoint endpoint = endpoints.get(reported.node());
        if (endpoint == null) {
            return peers.size() < GossipMessage.MAX_ENTRIES;
        }
        EndpointDigest known = endpoint.digest();
        if (reported.generation() != known.generation()) {
            return reported.generation() > known.generation();
        }
        if (reported.heartbeat() > known.heartbeat()) {
            endpoint.updateHeartbeat(reported);
            moveToNewest(endpoint);
            listener.onHeartbeat(endpoint, from.equals(reported.node()));
        }
        return reported.version() > known.version();
    }

    /** Merges a full state if it is newer than the known one. */
    void merge(EndpointState reported, NodeId from) {
        EndpointDigest digest = reported.digest();
        Endpoint endpoint = endpoints.get(digest.node());
        boolean wanted = merge(digest, from);
        if (!wanted) {
            return;
        }
        boolean direct = from.equals(digest.node());
        if (endpoint == null) {
            Endpoint discovered = endpointFactory.apply(reported);
            endpoints.put(discovered.node(), discovered);
            peers.add(discovered);
            moveToNewest(discovered);
            listener.onDiscovered(discovered, direct);
            return;
        }
        boolean hasRestarted = digest.generation() > endpoint.digest().generation();
        if (hasRestarted) {
            endpoint.restart(reported);
            moveToNewest(endpoint);
            listener.onRestarted(endpoint, direct);
        } else {
            endpoint.updateAttributes(reported);
        }
        listener.onAttributesChanged(endpoint);
    }

    private boolean isIgnored(EndpointDigest reported) {
        return reported.generation() > MAX_GENERATION
                || quarantine.isQuarantined(reported.node(), reported.generation(), nowNanos);
    }

    /**
     * Advances the local state past any newer state that a peer reports for this node. This happens after data loss or
     * a backward clock step; otherwise peers would ignore this node's updates.
     */
    private void mergeLocalDigest(EndpointDigest reported) {
        if (reported.generation() > localDigest.generation()) {
            localDigest = new EndpointDigest(self(), reported.generation() + 1, 1, 1, localDigest.ringEpoch());
            listener.onGenerationRaised(localDigest.generation());
        } else if (reported.generation() == localDigest.generation()
                && (reported.heartbeat() > localDigest.heartbeat() || reported.version() > localDigest.version())) {
            localDigest = new EndpointDigest(
                    self(),
                    reported.generation(),
                    Math.max(reported.heartbeat(), localDigest.heartbeat()) + 1,
                    Math.max(reported.version(), localDigest.version()) + 1,
                    localDigest.ringEpoch());
        }
    }

    private void recordRingEpoch(EndpointDigest reported) {
        long known = newerRing == null ? localDigest.ringEpoch() : newerRing.ringEpoch();
        if (reported.ringEpoch() > known) {
            newerRing = reported;
        }
    }

    /**
     * Returns the first digest with the highest ring epoch seen since the last call, or null if none is newer than the
     * local ring.
     */
    @Nullable
    EndpointDigest takeNewerRing() {
        EndpointDigest taken = newerRing;
        newerRing = null;
        return taken != null && taken.ringEpoch() > localDigest.ringEpoch() ? taken : null;
    }

    // ---- removal

    void readmit(NodeId node) {
        quarantine.readmit(node);
    }

    /** Removes a node and quarantines its current generation. Returns its entry, or null if it was unknown. */
    @Nullable
    Endpoint remove(NodeId node) {
        Endpoint endpoint = endpoints.remove(node);
        // Generations are start times, so the current time is an upper bound for an unknown node.
        long generation = endpoint == null ? wallMillis : endpoint.digest().generation();
        quarantine.remove(node, generation, nowNanos);
        if (endpoint != null) {
            peers.remove(endpoint);
            unlink(endpoint);
            endpoint.markRemoved();
        }
        return endpoint;
    }

    // ---- update order

    private void moveToNewest(Endpoint endpoint) {
        if (endpoint == newest) {
            return;
        }
        unlink(endpoint);
        endpoint.linkAfter(newest);
        newest = endpoint;
        if (oldest == null) {
            oldest = endpoint;
        }
    }

    private void unlink(Endpoint endpoint) {
        if (newest == endpoint) {
            newest = endpoint.older();
        }
        if (oldest == endpoint) {
            oldest = endpoint.newer();
        }
        endpoint.unlink();
    }
}
