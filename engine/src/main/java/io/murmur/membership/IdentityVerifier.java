package io.murmur.membership;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.peer.EndpointState;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.Pong;
import io.murmur.protocol.IdentityClaim;
import io.murmur.spi.Network;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a process that claims a known node id is that node or runs on a copy of its data directory.
 *
 * <p><b>Problem.</b> A node's identity is stored in its data directory, which backups and machine clones copy. A copy
 * must not replace the original, even while the original restarts or stalls, because it lacks later writes and
 * promises. But a node may legitimately return at a new address with its own directory.
 *
 * <p><b>Approach.</b> Each start of a node has a generation number. The directory records its generations
 * ({@link IdentityClaim}), and peers know the latest one.
 * <ul>
 *   <li>A directory that lacks the latest generation is a stale copy. At the node's address in the ring, it is
 *       treated like that of a crashed node, and the node then rebuilds its data.
 *   <li>A directory in which that generation shut down cleanly is genuine, at any address.
 *   <li>Otherwise the node crashed, or was copied while running, so the original is pinged. At the same address, the
 *       claim is accepted as soon as the old connection is closed; at another address, after {@link #RELOCATION_DELAY}.
 * </ul>
 *
 * <p><b>Trade-off.</b> A crashed node must wait before it returns at a new address. A copy made since the last start is
 * accepted if the original stays down for longer than that wait. The original is then rejected, so only one of them
 * runs.
 *
 * <p>Use only on the control loop.
 */
public final class IdentityVerifier {

    /** How long a disconnected node must be silent before its id is accepted at another address. */
    public static final Duration RELOCATION_DELAY = Duration.ofSeconds(30);

    /** How long a connected node may take to reply to a ping. */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(3);

    /** A pending claim must be repeated within this time, or a competing claim may replace it. */
    static final Duration CLAIM_RETRY_WINDOW = Duration.ofSeconds(5);

    /** The decision on an identity claim. */
    public enum Verdict {
        /** The claimant is the genuine node. */
        HOLDER,
        /** The original node is being pinged; the claimant must retry. */
        DOUBTED,
        /** The claimant runs on a copy of the node's data directory. */
        COPY,
        /** This node is standalone, and accepts no peer; see {@link ClusterFounding}. */
        STANDALONE
    }

    /**
     * The local knowledge about a node.
     *
     * @param ringAddress its address in the ring, or null if it is not a member
     * @param gossipState its latest gossip state, or null if none was received
     * @param isConnected whether a connection to it is open
     * @param observedFor how long this node has been receiving gossip; after a short time, silence proves nothing
     */
    public record KnownState(
            @Nullable String ringAddress,
            @Nullable EndpointState gossipState,
            boolean isConnected,
            Duration observedFor) {}

    private static final class Probe {
        final long claimedGeneration;
        final boolean isSameAddress;
        final long id;
        final long sinceNanos;
        long lastClaimNanos;
        boolean isOriginalAlive;
        boolean hasClaimantReplied;

        Probe(long claimedGeneration, boolean isSameAddress, long id, long sinceNanos) {
            this.claimedGeneration = claimedGeneration;
            this.isSameAddress = isSameAddress;
            this.id = id;
            this.sinceNanos = sinceNanos;
        }
    }

    private final Network network;
    private final Clock clock;
    private final Map<NodeId, Probe> probes = new HashMap<>();

    /** The last accepted claim for each node. Gossip reports that generation only later, if at all. */
    private final Map<NodeId, Incarnation> holders = new HashMap<>();

    private record Incarnation(long generation, String address) {}

    private long lastId;

    public IdentityVerifier(Network network, Clock clock, RandomGenerator random) {
        this.network = network;
        this.clock = clock;
        this.lastId = random.nextLong() >>> 2;
    }

    /**
     * Decides whether a process that claims a node's id is that node or a copy. A claimant that gets
     * {@link Verdict#DOUBTED} must retry until the claim is decided.
     */
    public Verdict verify(NodeId node, IdentityClaim claim, KnownState known) {
        Verdict verdict = verdict(node, claim, known);
        if (verdict == Verdict.HOLDER) {
            probes.remove(node);
            holders.put(node, new Incarnation(claim.generation(), claim.address()));
        }
        return verdict;
    }

    private Verdict verdict(NodeId node, IdentityClaim claim, KnownState known) {
        String ringAddress = known.ringAddress();
        Incarnation last = last(node, known.gossipState());
        if (last == null) {
            boolean isKnownElsewhere =
                    ringAddress != null && !ringAddress.equals(claim.address()) && !wasShutDownCleanly(claim);
            return isKnownElsewhere && known.observedFor().compareTo(RELOCATION_DELAY) < 0
                    ? Verdict.DOUBTED
                    : Verdict.HOLDER;
        }
        if (last.equals(new Incarnation(claim.generation(), claim.address()))) {
            return Verdict.HOLDER;
        }
        if (claim.address().equals(ringAddress) && !last.address().equals(ringAddress)) {
            // Another process uses this id elsewhere, but the address in the ring takes precedence.
            return Verdict.HOLDER;
        }
        if (!claim.previousGenerations().contains(last.generation())) {
            boolean isRestored = claim.cluster() != null && claim.address().equals(ringAddress);
            return isRestored ? probeOriginal(node, claim, known, true) : Verdict.COPY;
        }
        return claim.lastCleanGeneration() == last.generation()
                ? Verdict.HOLDER
                : probeOriginal(node, claim, known, claim.address().equals(last.address()));
    }

    private @Nullable Incarnation last(NodeId node, @Nullable EndpointState gossipState) {
        Incarnation holder = holders.get(node);
        return gossipState == null
                        || (holder != null
                                && holder.generation() > gossipState.digest().generation())
                ? holder
                : new Incarnation(
                        gossipState.digest().generation(),
                        gossipState.attributes().member().address());
    }

    private static boolean wasShutDownCleanly(IdentityClaim claim) {
        return !claim.previousGenerations().isEmpty()
                && claim.lastCleanGeneration() == claim.previousGenerations().getLast();
    }

    private Verdict probeOriginal(NodeId node, IdentityClaim claim, KnownState known, boolean isSameAddress) {
        long now = clock.monotonicNanos();
        Probe probe = probes.get(node);
        if (probe == null || probe.claimedGeneration != claim.generation()) {
            if (probe != null
                    && now - probe.lastClaimNanos < CLAIM_RETRY_WINDOW.toNanos()
                    && (probe.isSameAddress || !isSameAddress)) {
                // The first of two plausible claimants wins. The second is rejected as a copy once the first is
                // accepted.
                return Verdict.DOUBTED;
            }
            probe = new Probe(claim.generation(), isSameAddress, ++lastId, now);
            probes.put(node, probe);
        }
        probe.lastClaimNanos = now;
        if (probe.isOriginalAlive) {
            return Verdict.COPY;
        }
        Duration silence = Duration.ofNanos(now - probe.sinceNanos);
        boolean isGone = isSameAddress
                ? !known.isConnected() || probe.hasClaimantReplied || silence.compareTo(PING_TIMEOUT) >= 0
                : !known.isConnected() && silence.compareTo(RELOCATION_DELAY) >= 0;
        if (isGone) {
            return Verdict.HOLDER;
        }
        network.send(node, new Ping(probe.id));
        return Verdict.DOUBTED;
    }

    /** Handles a pong, ignoring it unless it matches a pending identity probe. */
    public void receive(NodeId from, Pong pong) {
        Probe probe = probes.get(from);
        if (probe != null && probe.id == pong.id()) {
            if (pong.digest().generation() == probe.claimedGeneration) {
                probe.hasClaimantReplied = true;
            } else {
                probe.isOriginalAlive = true;
            }
        }
    }
}
