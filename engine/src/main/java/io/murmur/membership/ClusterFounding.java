package io.murmur.membership;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the first ring of a new cluster.
 *
 * <p><b>Problem.</b> No earlier ring defines the voters for the first one. Two different first rings would be a split
 * brain: two clusters with one name, both accepting writes.
 *
 * <p><b>When.</b> To a node with an empty data directory, its first start looks like a start after the loss of its
 * disk. The caller therefore proposes only at an operator's request, which is not stored. The exception is a
 * <i>standalone</i> node, which has no seeds: it needs no request, and in return never has a peer.
 *
 * <p><b>How.</b> All nodes are configured with the same seeds and minimum node count. Once a seed knows that many
 * nodes, none of which has a ring, it proposes a ring of all of them. The decision uses the same Paxos as later rings,
 * with the seeds as acceptors, so only one proposal wins. Other nodes join later.
 *
 * <p>All seeds must accept, not just a majority. Seeds are identified by address, and a seed that lost its disk returns
 * at the same address without its promises. Two majorities could overlap in only that seed. With unanimity, any seed
 * that still has the ring replies with it and prevents a second cluster. The cost is that all seeds must be up when the
 * cluster is first created.
 *
 * <p>A request can be a mistake. Members keep reconnecting to a lost node, so the caller also waits for
 * {@code founding-delay}, and proposes nothing once a handshake has contained a cluster id.
 */
public final class ClusterFounding {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFounding.class);

    private static final int SUGGESTED_SEEDS = 3;

    /**
     * The initial configuration of a cluster.
     *
     * @param partitions the partition count, a power of two from 1 to 16384
     * @param replicas the number of owners per partition in each region
     * @param initialNodes the minimum number of nodes, at least 1
     * @param seeds the number of configured seeds, at least 1
     * @param caches the initial caches
     * @param fixedSettings see {@link Ring#fixedSettings}
     */
    public record InitialSettings(
            int partitions,
            int replicas,
            int initialNodes,
            int seeds,
            List<CacheSettings> caches,
            Map<String, String> fixedSettings) {}

    /**
     * The nodes discovered so far.
     *
     * @param nodesWithoutRing the nodes that have no ring, including this node
     * @param seeds the discovered seeds, including this node if it is a seed
     * @param isRingKnown whether any node is known to have a ring
     * @param version the newest cluster version that all these nodes support
     */
    public record Discovered(
            Collection<Member> nodesWithoutRing, Collection<NodeId> seeds, boolean isRingKnown, int version) {}

    /** The next action of a node that has no ring. */
    public sealed interface Decision {

        /** This node cannot propose a ring now, for the given human-readable reason. */
        record Wait(String reason) implements Decision {}

        /** This node should propose the given first ring to the seeds. */
        record Propose(Ring first, List<NodeId> seeds) implements Decision {}
    }

    private final NodeId self;
    private InitialSettings settings;
    private final RingConsensus consensus;
    private boolean isProposing;

    public ClusterFounding(NodeId self, InitialSettings settings, RingConsensus consensus) {
        this.self = self;
        this.settings = settings;
        this.consensus = consensus;
    }

    /** Changes {@link InitialSettings#seeds}, after the seeds' names have been resolved. */
    public void setSeeds(int seeds) {
        settings = new InitialSettings(
                settings.partitions(),
                settings.replicas(),
                settings.initialNodes(),
                seeds,
                settings.caches(),
                settings.fixedSettings());
    }

    /**
     * Proposes the first ring if all preconditions are met. Call periodically and whenever a node is discovered.
     *
     * @return the reason why the node is still waiting, or an empty string if it has a ring
     */
    public String proposeIfReady(Discovered discovered) {
        if (consensus.ring() != null) {
            return "";
        }
        return switch (decide(self, settings, discovered)) {
            case Decision.Wait(String reason) -> reason;
            case Decision.Propose(Ring first, List<NodeId> seeds) -> {
                if (!isProposing) {
                    isProposing = true;
                    LOG.info("proposing the first ring: {}", first);
                    consensus.proposeFirstRing(first, seeds, answer -> isProposing = false);
                }
                yield "waiting for the seeds to agree on the first ring";
            }
        };
    }

    /** Returns the ways to configure the first of these addresses as seeds, for a message to the operator. */
    public static String seedOptions(Stream<String> addresses) {
        List<String> seeds = addresses.limit(SUGGESTED_SEEDS).toList();
        return "--seed " + String.join(" --seed ", seeds) + ", or set 'seeds' (MURMUR_SEEDS) to "
                + String.join(",", seeds);
    }

    /** Decides whether this node proposes the first ring or keeps waiting. Has no side effects. */
    static Decision decide(NodeId self, InitialSettings settings, Discovered discovered) {
        if (discovered.isRingKnown()) {
            return new Decision.Wait("the cluster has a ring; waiting to receive it");
        }
        Set<NodeId> seeds = new TreeSet<>(discovered.seeds());
        if (seeds.size() < settings.seeds()) {
            return new Decision.Wait(
                    "waiting to reach " + (settings.seeds() - seeds.size()) + " of " + settings.seeds() + " seeds");
        }
        if (seeds.size() > settings.seeds()) {
            return new Decision.Wait("found " + seeds.size() + " nodes at the addresses of " + settings.seeds()
                    + " seeds: a seed lost its data directory; waiting for its previous node id to expire");
        }
        if (!seeds.contains(self)) {
            return new Decision.Wait(
                    "waiting for a seed to create the cluster; run 'murmur ring create' on a node that 'seeds' lists by its"
                            + " 'advertised-host', or set 'initial-nodes' if there is none");
        }
        TreeMap<String, Member> byName = new TreeMap<>();
        for (Member member : discovered.nodesWithoutRing()) {
            Member other = byName.put(member.name(), member);
            if (other != null && !other.id().equals(member.id())) {
                return new Decision.Wait("two nodes are named '" + member.name() + "': " + other.address() + " and "
                        + member.address() + "; rename one of them");
            }
        }
        if (byName.size() < settings.initialNodes()) {
            return new Decision.Wait("waiting for " + (settings.initialNodes() - byName.size()) + " more of "
                    + settings.initialNodes() + " initial nodes");
        }
        Ring first = RingPlanner.first(settings.partitions(), settings.replicas(), byName.values())
                .withVersion(discovered.version())
                .withCaches(settings.caches(), List.of())
                .withFixedSettings(settings.fixedSettings());
        return new Decision.Propose(first, List.copyOf(seeds));
    }
}
