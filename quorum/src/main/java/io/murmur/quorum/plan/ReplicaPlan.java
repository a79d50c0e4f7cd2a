package io.murmur.quorum.plan;

import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The owners of one partition by one ring, as a coordinator sees them: each owner is a place in the list, sets of owners are bit masks
 * over the places, and so are the regions.
 *
 * <p>While the partition moves, its next owners have places as well, and there are two {@linkplain #list lists}, in each of which a level must be
 * met (joint consensus, see {@link io.murmur.model.ring.RingSteps}). Who stays an owner has one place and is in both.
 */
public final class ReplicaPlan {

    private static final int MAX_PLACES = 31;

    private final int partition;
    /** Since when the partition has been as it is here; its requests carry it, and owners that see it otherwise do not serve them. */
    private final long epoch;
    /** Owners per region, as the cache asks. */
    private final int replicas;

    /** The owners in order of preference, and behind them those who are yet to be owners. */
    private final List<NodeId> owners;
    /** The place of the coordinator itself, or -1. */
    private final int self;
    /** The owners, and the next owners where these are others. */
    private final int[] lists;
    /** For each region, the places in it; the coordinator's own region first, be it empty. */
    private final int[] regionMasks;
    /** Places in the coordinator's own zone. */
    private final int zoneMask;

    private final Ring ring;
    /** Who may stand in for owners, nearest first; found when it is first asked for. */
    private @Nullable List<Member> standIns;

    private final Map<Level.Named, QuorumRule> requirements;

    /** As a coordinator sees them that takes part in the ring, or never has. */
    public ReplicaPlan(Ring ring, int partition, int replicas, NodeId coordinator) {
        this(ring, partition, replicas, coordinator, ring.member(coordinator));
    }

    /** @param local where the coordinator stands, be it a member no more; null when it has never been one */
    ReplicaPlan(Ring ring, int partition, int replicas, NodeId coordinator, @Nullable Member local) {
        this.ring = ring;
        this.partition = partition;
        epoch = ring.since(partition);
        this.replicas = replicas;
        List<NodeId> current = ring.owners(partition, replicas);
        List<NodeId> next = ring.nextOwners(partition, replicas);
        owners = union(current, next);
        if (owners.size() > MAX_PLACES) {
            throw new IllegalStateException(
                    owners.size() + " owners of a partition; at most " + MAX_PLACES + " are supported");
        }
        self = owners.indexOf(coordinator);
        int currentMask = mask(current);
        int nextMask = mask(next);
        lists = next.isEmpty() || nextMask == currentMask ? new int[] {currentMask} : new int[] {currentMask, nextMask};
        List<String> regions = new ArrayList<>();
        regions.add(local == null ? "" : local.region());
        int[] masks = new int[owners.size() + 1];
        int zone = 0;
        for (int place = 0; place < owners.size(); place++) {
            Member owner = Objects.requireNonNull(ring.member(owners.get(place)));
            int region = regions.indexOf(owner.region());
            if (region < 0) {
                region = regions.size();
                regions.add(owner.region());
            }
            masks[region] |= 1 << place;
            if (local != null && region == 0 && owner.zone().equals(local.zone())) {
                zone |= 1 << place;
            }
        }
        regionMasks = Arrays.copyOf(masks, regions.size());
        zoneMask = zone;
        requirements = new EnumMap<>(Level.Named.class);
    }

    /** That of another partition with the same owners and next owners. They share all they can, so that it stays in the processor's cache. */
    ReplicaPlan(ReplicaPlan alike, int partition) {
        this.ring = alike.ring;
        this.partition = partition;
        this.epoch = ring.since(partition);
        this.replicas = alike.replicas;
        this.owners = alike.owners;
        this.self = alike.self;
        this.lists = alike.lists;
        this.regionMasks = alike.regionMasks;
        this.zoneMask = alike.zoneMask;
        this.requirements = alike.requirements;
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
        return replicas;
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

    /** Returns the node at a place. */
    public NodeId node(int place) {
        return owners.get(place);
    }

    /** Returns whether the partition is moving, so that a level must be met among both the current and the next owners. */
    public boolean isJoint() {
        return lists.length > 1;
    }

    /** Returns the number of owner lists: 2 if the plan {@linkplain #isJoint is joint}, otherwise 1. */
    int listCount() {
        return lists.length;
    }

    /** Returns the places in an owner list as a bit mask. List 0 has the current owners. */
    public int list(int index) {
        return lists[index];
    }

    int regionCount() {
        return regionMasks.length;
    }

    /** Returns the places in a region as a bit mask. Region 0 is the coordinator's. */
    int region(int index) {
        return regionMasks[index];
    }

    /** Returns the places in the coordinator's zone as a bit mask. */
    int localZone() {
        return zoneMask;
    }

    public int size() {
        return owners.size();
    }

    public int all() {
        return (1 << owners.size()) - 1;
    }

    /** Returns this node's place as a set. For that it keeps no hint: what its own storage refused, a hint would not bring there. */
    public int own() {
        return self < 0 ? 0 : 1 << self;
    }

    public int placeOf(NodeId node) {
        return owners.indexOf(node);
    }

    Member owner(int place) {
        return Objects.requireNonNull(ring.member(owners.get(place)));
    }

    /** The members that are no owners, nearest by the ring first. */
    List<Member> standIns() {
        List<Member> known = standIns;
        if (known == null) {
            known = ring.standIns(partition, replicas).stream()
                    .map(ring::member)
                    .filter(Objects::nonNull)
                    .toList();
            standIns = known;
        }
        return known;
    }

    /** What a level asks of these owners. */
    public QuorumRule requirement(Level level) {
        if (!(level instanceof Level.Named named)) {
            return QuorumRule.of(level, this);
        }
        QuorumRule known = requirements.get(named);
        if (known == null) {
            known = QuorumRule.of(level, this);
            requirements.put(named, known);
        }
        return known;
    }
}
