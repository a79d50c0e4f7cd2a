package io.murmur.gossip;

import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointState;
import org.jspecify.annotations.Nullable;

/**
 * The entry of another node in the {@link EndpointTable}: the newest state received about it, and its place in the
 * table's list, which is ordered by the time of the last update. It also carries the failure detector's opinion of the
 * node, which only {@link FailureDetector} can change.
 */
final class Endpoint {

    private final NodeId node;
    private final FailureDetector.NodeHealth health;
    private EndpointDigest digest;
    private EndpointAttributes attributes;
    private boolean isRemoved;
    private @Nullable Endpoint newer;
    private @Nullable Endpoint older;

    /** The last exchange in which either side mentioned this node, and the digest that was mentioned. */
    private long mentionedIn;

    private @Nullable EndpointDigest mentioned;

    Endpoint(EndpointState state, FailureDetector.NodeHealth health) {
        this.node = state.digest().node();
        this.digest = state.digest();
        this.attributes = state.attributes();
        this.health = health;
    }

    NodeId node() {
        return node;
    }

    EndpointDigest digest() {
        return digest;
    }

    EndpointAttributes attributes() {
        return attributes;
    }

    FailureDetector.NodeHealth health() {
        return health;
    }

    EndpointState state() {
        return new EndpointState(digest, attributes);
    }

    /** Returns false if the node has announced that it is stopping. */
    boolean isServing() {
        return attributes.status().acceptsRequests();
    }

    /** Returns whether the node counts as alive. */
    boolean isAlive() {
        return health.isAlive();
    }

    LivenessState liveness() {
        return isServing() ? health.liveness() : LivenessState.DEAD;
    }

    /** Applies a newer heartbeat of the same generation. The attribute version is unchanged. */
    void updateHeartbeat(EndpointDigest reported) {
        checkNewer(reported, reported.generation() == digest.generation() && reported.heartbeat() > digest.heartbeat());
        digest = reported.version() == digest.version()
                ? reported
                : new EndpointDigest(
                        reported.node(),
                        reported.generation(),
                        reported.heartbeat(),
                        digest.version(),
                        reported.ringEpoch());
    }

    /** Applies newer attributes of the same generation. */
    void updateAttributes(EndpointState reported) {
        checkNewer(reported.digest(), reported.digest().version() > digest.version());
        attributes = reported.attributes();
        digest = new EndpointDigest(
                digest.node(),
                digest.generation(),
                digest.heartbeat(),
                reported.digest().version(),
                digest.ringEpoch());
    }

    /** Replaces the state with that of a newer generation. */
    void restart(EndpointState reported) {
        checkNewer(reported.digest(), reported.digest().generation() > digest.generation());
        attributes = reported.attributes();
        digest = reported.digest();
    }

    private void checkNewer(EndpointDigest reported, boolean isNewer) {
        Invariants.check(isNewer, "the gossip state %s would be replaced by the older %s", digest, reported);
    }

    /** Marks this entry as removed from the table. */
    void markRemoved() {
        isRemoved = true;
    }

    boolean isRemoved() {
        return isRemoved;
    }

    /** Records that a digest of this endpoint was sent or received in the given gossip exchange. */
    void recordDigest(long exchange, EndpointDigest reported) {
        mentionedIn = exchange;
        mentioned = reported;
    }

    /**
     * Returns the digest of this endpoint that was sent or received in the given gossip exchange, or null if there was
     * none.
     */
    @Nullable
    EndpointDigest mentionedIn(long exchange) {
        return mentionedIn == exchange ? mentioned : null;
    }

    @Nullable
    Endpoint newer() {
        return newer;
    }

    @Nullable
    Endpoint older() {
        return older;
    }

    /** Links this unlinked entry after the newest entry of the list, which is null if the list is empty. */
    void linkAfter(@Nullable Endpoint newest) {
        older = newest;
        if (newest != null) {
            newest.newer = this;
        }
    }

    /** Removes this entry from the list and links its neighbours to each other. */
    void unlink() {
        if (newer != null) {
            newer.older = older;
        }
        if (older != null) {
            older.newer = newer;
        }
        newer = null;
        older = null;
    }
}
