package io.murmur.gossip;

import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointState;
import io.murmur.model.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The entry of another node in the {@link EndpointTable}: the newest state received about it, and its place in the
 * table's list, which is ordered by the time of the last update. It also carries the failure detector's opinion of the
 * node, which only {@link Detection} can change.
 */
final class Endpoint {

    private final NodeId node;
    private final Detection.Belief belief;
    private EndpointDigest digest;
    private EndpointAttributes attributes;
    private boolean isForgotten;
    private @Nullable Endpoint newer;
    private @Nullable Endpoint older;

    /** The last exchange in which either side mentioned this node, and the digest that was mentioned. */
    private long mentionedIn;

    private @Nullable EndpointDigest mentioned;

    Endpoint(EndpointState state, Detection.Belief belief) {
        this.node = state.digest().node();
        this.digest = state.digest();
        this.attributes = state.attributes();
        this.belief = belief;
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

    Detection.Belief belief() {
        return belief;
    }

    EndpointState state() {
        return new EndpointState(digest, attributes);
    }

    /** Returns false if the node has announced that it is stopping. */
    boolean serves() {
        return attributes.status().serves();
    }

    /** Returns whether the node counts as alive. */
    boolean isAlive() {
        return belief.isAlive();
    }

    LivenessState standing() {
        return serves() ? belief.standing() : LivenessState.DEAD;
    }

    /** Takes a newer heartbeat of the same generation. The version stays that of the attributes known here. */
    void updateHeartbeat(EndpointDigest said) {
        digest = said.version() == digest.version()
                ? said
                : new EndpointDigest(
                        said.node(), said.generation(), said.heartbeat(), digest.version(), said.ringEpoch());
    }

    /** Takes newer attributes of the same generation. */
    void updateAttributes(EndpointState said) {
        attributes = said.attributes();
        digest = new EndpointDigest(
                digest.node(),
                digest.generation(),
                digest.heartbeat(),
                said.digest().version(),
                digest.ringEpoch());
    }

    /** Takes the state of a newer generation. */
    void restart(EndpointState said) {
        attributes = said.attributes();
        digest = said.digest();
    }

    /** Marks this entry as removed from the table. */
    void forget() {
        isForgotten = true;
    }

    boolean isForgotten() {
        return isForgotten;
    }

    /** Records that a digest of this node was sent or received in the given exchange. */
    void mention(long exchange, EndpointDigest said) {
        mentionedIn = exchange;
        mentioned = said;
    }

    /** Returns the digest of this node that was sent or received in the given exchange, or null if there was none. */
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
