package io.murmur.quorum.plan;

import com.google.common.primitives.Ints;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.protocol.Failure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of one partition in one ring, from a coordinator's point of view. Each replica has an index; sets of
 * replicas, such as regions, are bit masks of these indexes.
 *
 * <p>While the partition moves, the plan also includes its next owners and has two {@linkplain #list lists}, each of
 * which must meet the consistency level (joint consensus, see {@link io.murmur.model.ring.RingSteps}). A node in both
 * lists has one index.
 */
public final class ReplicaPlan {

    private final int partition;
    /**
     * The epoch of the partition's last ownership change. Replicas serve only requests that carry the same epoch as
     * their own ring has for the partition.
     */
    private final long epoch;
    /** The cache's replication factor per region. */
    private final Replication replication;

    /** The current owners in order of preference, followed by the incoming owners. */
    private final List<NodeId> owners;
    /** The coordinator's index, or -1 if it is not a replica. */
    private final int self;
    /** Bit masks of the current owners and, if different, the next owners. */
    private final int[] lists;
    /** A bit mask per region. The coordinator's region is first, even if it has no replicas. */
    private final int[] regionMasks;
    /** The replicas in the coordinator's zone. */
    private final int zoneMask;

    private final Ring ring;
    /** The fallback candidates, nearest first; computed lazily. */
    private @Nullable List<Member> fallbackNodes;

    private final Map<Consistency.Named, QuorumRule> rules;

    /** Creates a plan, looking up the coordinator's region and zone in {@code ring}. */
    public ReplicaPlan(Ring ring, int partition, Replication replication, NodeId coordinator) {
        this(ring, partition, replication, coordinator, ring.member(coordinator));
    }

    /**
     * Creates a plan for a coordinator that may have left the ring.
     *
     * @param local the coordinator's last known member record, for its region and zone; null if it was never a member
     */
    ReplicaPlan(Ring ring, int partition, Replication replication, NodeId coordinator, @Nullable Member local) {
        this.ring = ring;
        this.partition = partition;
        epoch = ring.ownershipEpoch(partition);
        this.replication = replication;
        List<NodeId> current = ring.owners(partition, replication.current());
        List<NodeId> next = ring.nextOwners(partition, replication);
        owners = union(current, next);
        if (owners.size() > Ring.MAX_OWNERS) {
            throw new IllegalStateException(
                    "partition has " + owners.size() + " owners; at most " + Ring.MAX_OWNERS + " are supported");
        }
        self = owners.indexOf(coordinator);
        int currentMask = mask(current);
        int nextMask = mask(next);
        lists = next.isEmpty() || nextMask == currentMask ? new int[] {currentMask} : new int[] {currentMask, nextMask};
        List<String> regions = new ArrayList<>();
        regions.add(local == null ? "" : local.region());
        int[] masks = new int[owners.size() + 1];
        int zone = 0;
        for (int index = 0; index < owners.size(); index++) {
            Member owner = Objects.requireNonNull(ring.member(owners.get(index)));
            int region = regions.indexOf(owner.region());
            if (region < 0) {
                region = regions.size();
                regions.add(owner.region());
            }
            masks[region] |= 1 << index;
            if (local != null && region == 0 && owner.zone().equals(local.zone())) {
                zone |= 1 << index;
            }
        }
        regionMasks = Arrays.copyOf(masks, regions.size());
        zoneMask = zone;
        rules = new EnumMap<>(Consistency.Named.class);
    }

    /**
     * Creates the plan of another partition that has the same current and next owners as {@code template}. The two
     * plans share their arrays and rules, for CPU cache locality.
     */
    ReplicaPlan(ReplicaPlan template, int partition) {
        this.ring = template.ring;
        this.partition = partition;
        this.epoch = ring.ownershipEpoch(partition);
        this.replication = template.replication;
        this.owners = template.owners;
        this.self = template.self;
        this.lists = template.lists;
        this.regionMasks = template.regionMasks;
        this.zoneMask = template.zoneMask;
        this.rules = template.rules;
    }

    private static List<NodeId> union(List<NodeId> current, List<NodeId> next) {
        if (current.containsAll(next)) {
            return current;
        }
        List<NodeId> union = new ArrayList<>(current);
        next.stream().filter(node -> !current.contains(node)).forEach(union::add);
        return List.copyOf(union);
    }

    private int mask(List<NodeId> nodes) {
        int mask = 0;
        for (NodeId node : nodes) {
            mask |= 1 << owners.indexOf(node);
        }
        return mask;
    }

    public int partition() {
        return partition;
    }

    public long epoch() {
        return epoch;
    }

    public int replicas() {
        return replication.current();
    }

    public List<NodeId> owners() {
        return owners;
    }

    public int self() {
        return self;
    }

    public Ring ring() {
        return ring;
    }

    /** Returns the node at a replica index. */
    public NodeId node(int index) {
        return owners.get(index);
    }

    /**
     * Returns whether the partition is moving, so that a level must be met among both the current and the next owners.
     */
    public boolean isJoint() {
        return lists.length > 1;
    }

    /** Returns the number of owner lists: 2 if the plan {@linkplain #isJoint is joint}, otherwise 1. */
    int listCount() {
        return lists.length;
    }

    /** Returns an owner list as a bit mask. List 0 has the current owners. */
    public int list(int index) {
        return lists[index];
    }

    /** Returns whether all replicas are in the coordinator's region, so that LOCAL_QUORUM is the same as QUORUM. */
    public boolean isWithinLocalRegion() {
        return regionMasks.length == 1;
    }

    /**
     * Returns the replicas that take part in Paxos at a level. At LOCAL_SERIAL, the replicas of other regions only
     * receive the result.
     */
    public int acceptors(Consistency level) {
        return level.equals(Consistency.LOCAL_SERIAL) ? regionMasks[0] : all();
    }

    /** Returns whether a Paxos majority is exactly two acceptors. Returns false while the partition moves. */
    public boolean isPairMajority(Consistency level) {
        return !isJoint() && rule(paxosLevel(level)).requiredInCurrentList() == 2;
    }

    /** Returns whether another plan has the same replicas, in any order. */
    public boolean hasSameReplicas(ReplicaPlan other) {
        boolean isSame = size() == other.size();
        for (int index = 0; isSame && index < size(); index++) {
            isSame = other.indexOf(node(index)) >= 0;
        }
        return isSame;
    }

    /**
     * Returns the level of the Paxos rounds of a request: LOCAL_SERIAL if the requested level needs no other region,
     * EACH_QUORUM if it needs all regions, and otherwise SERIAL. A serial level is returned unchanged.
     */
    public Consistency paxosLevel(Consistency requested) {
        if (requested.isSerial()) {
            return requested;
        }
        if (isWithinLocalRegion() || requested.equals(Consistency.QUORUM)) {
            return Consistency.SERIAL;
        }
        if (requested.equals(Consistency.EACH_QUORUM) || requested.equals(Consistency.ALL)) {
            return Consistency.EACH_QUORUM;
        }
        return rule(requested).isMetBy(regionMasks[0], this) ? Consistency.LOCAL_SERIAL : Consistency.SERIAL;
    }

    /**
     * Returns whether reads and writes at a level are ordered by Paxos. With replicas in several regions, ALL and
     * EACH_QUORUM are not, because applications combine them with LOCAL_QUORUM, which then does not use Paxos either.
     */
    public boolean isLinearizable(Consistency level) {
        return level instanceof Consistency.Named named
                && switch (named) {
                    case QUORUM, SERIAL, LOCAL_SERIAL -> true;
                    case LOCAL_QUORUM -> isWithinLocalRegion();
                    case EACH_QUORUM, ALL -> Ints.contains(regionMasks, all());
                    case ANY, ONE, TWO, THREE, LOCAL_ONE -> false;
                };
    }

    /** Returns whether a cache may get writes that bypass Paxos, by its own level or from a client at LOCAL_SERIAL. */
    public boolean hasPlainWrites(CacheSettings cache) {
        return !isLinearizable(cache.writeLevel(true));
    }

    /**
     * Returns the level at which a request without Paxos needs the same replicas as a request at {@link #paxosLevel}.
     */
    public Consistency majorityLevel(Consistency requested) {
        Consistency level = paxosLevel(requested);
        if (level.equals(Consistency.LOCAL_SERIAL)) {
            return Consistency.LOCAL_QUORUM;
        }
        return level.equals(Consistency.SERIAL) ? Consistency.QUORUM : level;
    }

    /** Returns whether the {@link #paxosLevel} of a request excludes the replicas of other regions. */
    public boolean staysInRegion(Consistency requested) {
        return !isWithinLocalRegion() && paxosLevel(requested).equals(Consistency.LOCAL_SERIAL);
    }

    /** Returns the transactions in doubt whose majority a request at this level must intersect. */
    public VoteWait voteWait(Consistency level) {
        if (rule(level).requiredInCurrentList() < rule(paxosLevel(level)).requiredInCurrentList()) {
            return VoteWait.NONE;
        }
        return staysInRegion(level) ? VoteWait.REGIONAL : VoteWait.ALL;
    }

    int regionCount() {
        return regionMasks.length;
    }

    /** Returns the replicas in a region as a bit mask. Region 0 is the coordinator's. */
    public int region(int index) {
        return regionMasks[index];
    }

    /** Returns the replicas in the coordinator's zone as a bit mask. */
    public int localZone() {
        return zoneMask;
    }

    public int size() {
        return owners.size();
    }

    public int all() {
        return (1 << owners.size()) - 1;
    }

    /**
     * Returns the local replica as a bit mask, or 0 if this node is not a replica. Used to exclude it from hints, which
     * cannot fix a local storage failure.
     */
    public int localMask() {
        return self < 0 ? 0 : 1 << self;
    }

    /** Returns the replicas that no ring recovery has declared lost, as a bit mask. */
    public int unfenced() {
        return mask(owners.stream().filter(node -> !ring.isFenced(node)).toList());
    }

    public int indexOf(NodeId node) {
        return node.indexIn(owners);
    }

    Member owner(int index) {
        return Objects.requireNonNull(ring.member(owners.get(index)));
    }

    /** Returns the members that are not replicas, nearest on the ring first. */
    List<Member> fallbackNodes() {
        List<Member> cached = fallbackNodes;
        if (cached == null) {
            cached = ring.fallbackNodes(partition, replication).stream()
                    .map(ring::member)
                    .filter(Objects::nonNull)
                    .toList();
            fallbackNodes = cached;
        }
        return cached;
    }

    /** Returns a failure if a level needs more replicas than the cache has, otherwise null. */
    public @Nullable Failure rejection(Consistency level) {
        int required = Consistency.fixedReplicas(level);
        if (required == 0) {
            return null;
        }
        // A level that only the current or only the next owners can meet is unavailable until the partition has moved.
        int existing = Math.max(Integer.bitCount(lists[0]), Integer.bitCount(lists[lists.length - 1]));
        return required <= existing
                ? null
                : new Failure.BadRequest("consistency level " + level + " needs " + required
                        + " replicas, but the cache has only " + existing + "; use a lower level, or QUORUM or ALL");
    }

    /** Returns the quorum rule of a consistency level for these replicas. */
    public QuorumRule rule(Consistency level) {
        if (!(level instanceof Consistency.Named named)) {
            return QuorumRule.of(level, this);
        }
        QuorumRule cached = rules.get(named);
        if (cached == null) {
            cached = QuorumRule.of(level, this);
            rules.put(named, cached);
        }
        return cached;
    }
}
