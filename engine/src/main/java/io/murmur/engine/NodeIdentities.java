package io.murmur.engine;

import io.murmur.gossip.Gossiper;
import io.murmur.membership.IdentityVerifier;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.EndpointState;
import io.murmur.peer.GossipMessage;
import io.murmur.protocol.IdentityClaim;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the node identities that processes claim in handshakes, to detect copied data directories. Use it only on
 * the control thread.
 */
public final class NodeIdentities {

    private final NodeId self;
    private final boolean isStandalone;
    private final IdentityVerifier verifier;
    private final Clock clock;
    private final Predicate<NodeId> connected;
    private final Supplier<@Nullable Ring> ring;
    private final Supplier<@Nullable Gossiper> gossiper;
    private final Supplier<Duration> gossipUptime;
    private boolean isAcceptedByPeer;
    private long acceptedNanos;
    private @Nullable String peerWithRing;

    /**
     * Creates the identity checks of this node.
     *
     * @param isStandalone whether this node rejects all peers
     * @param connected tests whether there is a connection to a node
     * @param gossipUptime returns how long this node has been gossiping
     */
    NodeIdentities(
            NodeId self,
            boolean isStandalone,
            IdentityVerifier verifier,
            Clock clock,
            Predicate<NodeId> connected,
            Supplier<@Nullable Ring> ring,
            Supplier<@Nullable Gossiper> gossiper,
            Supplier<Duration> gossipUptime) {
        this.self = self;
        this.isStandalone = isStandalone;
        this.verifier = verifier;
        this.clock = clock;
        this.connected = connected;
        this.ring = ring;
        this.gossiper = gossiper;
        this.gossipUptime = gossipUptime;
    }

    /** Records that another node has accepted this node's identity. */
    void onAcceptedByPeer() {
        if (!isAcceptedByPeer) {
            isAcceptedByPeer = true;
            acceptedNanos = clock.monotonicNanos();
        }
    }

    void receive(NodeId from, GossipMessage.Pong pong) {
        verifier.receive(from, pong);
    }

    /**
     * Decides whether a process really is the node that it claims to be; see {@link IdentityVerifier}. This node does
     * not dispute a claim to its own id until a peer has accepted this node, because it may itself be the copy.
     */
    public IdentityVerifier.Verdict verifier(NodeId node, IdentityClaim claim) {
        if (peerWithRing == null && claim.cluster() != null) {
            peerWithRing = claim.address();
        }
        if (isStandalone) {
            return IdentityVerifier.Verdict.STANDALONE;
        }
        Gossiper currentGossiper = gossiper.get();
        if (currentGossiper == null) {
            return IdentityVerifier.Verdict.DOUBTED;
        }
        Ring currentRing = ring.get();
        if (currentRing != null && currentRing.isFenced(node)) {
            // Accept the connection of a fenced node. The engine drops that node's messages, and uses the connection to
            // notify it of the fence.
            return IdentityVerifier.Verdict.HOLDER;
        }
        Member member = currentRing == null ? null : currentRing.member(node);
        boolean isSelf = node.equals(self);
        if (isSelf && !isIdentityConfirmed()) {
            return IdentityVerifier.Verdict.HOLDER;
        }
        return verifier.verify(
                node,
                claim,
                new IdentityVerifier.KnownState(
                        member == null ? null : member.address(),
                        currentGossiper.endpoint(node),
                        isSelf || connected.test(node),
                        timeReceivingGossip()));
    }

    /** Returns the address of the first peer whose handshake contained a cluster id, or null. */
    @Nullable
    String peerWithRing() {
        return peerWithRing;
    }

    /** Returns whether a peer has accepted this node since it started, or the cluster has no other nodes. */
    public boolean isIdentityConfirmed() {
        Ring currentRing = ring.get();
        return isAcceptedByPeer
                || (currentRing != null && currentRing.participants().size() == 1);
    }

    /** Returns the name, id and address of a node, for messages. */
    public String describe(NodeId node) {
        Gossiper currentGossiper = gossiper.get();
        EndpointState state = currentGossiper == null ? null : currentGossiper.endpoint(node);
        Ring currentRing = ring.get();
        Member member =
                state != null ? state.attributes().member() : currentRing == null ? null : currentRing.member(node);
        return member == null ? node.toString() : "'" + member.name() + "' (" + node + ") at " + member.address();
    }

    /**
     * Returns how long this node has been receiving gossip, which peers send only after accepting its handshake. If no
     * peer has accepted it, returns the gossip uptime minus {@code IdentityVerifier.RELOCATION_DELAY}, so that nodes
     * that all restarted at new addresses accept each other after twice that delay.
     */
    Duration timeReceivingGossip() {
        return isAcceptedByPeer
                ? Duration.ofNanos(clock.monotonicNanos() - acceptedNanos)
                : gossipUptime.get().minus(IdentityVerifier.RELOCATION_DELAY);
    }
}
