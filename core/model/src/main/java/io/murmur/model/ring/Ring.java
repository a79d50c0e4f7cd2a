package io.murmur.model.ring;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Maps partitions to the nodes that own them. Partitions are equal ranges of slots (Dynamo, section 6.2, strategy 3).
 * Each has an ordered list of owners: {@code replicas} distinct nodes per region, or all nodes of a smaller region.
 *
 * <p>During a {@link Transition}, a moving partition also has {@link #nextOwners}, and operations must meet their
 * consistency level in both lists. Requests routed with an epoch older than the partition's {@link #ownershipEpoch} are
 * rejected (invariant 7).
 *
 * <p>Immutable and thread-safe.
 */
public final class Ring {

    /** The maximum number of owners of a partition in one region. */
    public static final int MAX_REPLICAS = 255;

    /** The highest replication factor that an operator can set. */
    public static final int MAX_CONFIGURED_REPLICAS = 16;

    /** The maximum number of current and next owners of a partition, in all regions, that a request can address. */
    public static final int MAX_OWNERS = 31;

    private final ClusterId cluster;
    private final int version;
    private final long epoch;
    private final int partitions;
    private final int replicas;
    private final List<Member> members;
    private final Map<NodeId, Member> byId;
    private final boolean hasOneRegion;
    private final List<List<NodeId>> owners;
    private final List<NodeId> voters;
    private final List<Long> ownershipEpoch;
    private final @Nullable Transition transition;
    private final Map<String, Replication> replications = new HashMap<>();
    private final SortedMap<String, CacheSettings> caches;
    private final SortedSet<String> closed;
    private final SortedMap<String, String> fixedSettings;
    private final List<Member> fenced;
    private final Set<NodeId> fencedIds;
    private final ClusterUsers users;
    private final @Nullable Abandonment abandonment;

    /**
     * Creates a ring without a transition, with voters chosen by {@link Voters}.
     *
     * @param epoch the ring's sequence number, starting at 1
     * @param partitions a power of two from 1 to 16384
     * @param replicas the replication factor per region, 1 to {@link #MAX_REPLICAS}
     * @param members the members in any order
     * @param owners each partition's owners in preference order, at most {@code replicas} per region
     */
    public Ring(long epoch, int partitions, int replicas, Collection<Member> members, List<List<NodeId>> owners) {
        this(
                epoch,
                partitions,
                replicas,
                members,
                owners,
                Voters.of(List.of(), members),
                Collections.nCopies(owners.size(), epoch),
                null);
    }

    /**
     * Creates a ring with explicit voters and transition state.
     *
     * @param voters the members that vote on the next ring
     * @param ownershipEpoch for each partition, the epoch in which its owners or next owners last changed
     * @param transition the change in progress, or null
     */
    public Ring(
            long epoch,
            int partitions,
            int replicas,
            Collection<Member> members,
            List<List<NodeId>> owners,
            List<NodeId> voters,
            List<Long> ownershipEpoch,
            @Nullable Transition transition) {
        checkShape(partitions, replicas);
        this.cluster = ClusterId.NONE;
        this.version = ClusterVersion.RELEASED.newest();
        this.epoch = epoch;
        this.partitions = partitions;
        this.replicas = replicas;
        this.members = members.stream().sorted(Comparator.comparing(Member::id)).toList();
        this.byId = index(this.members, transition);
        this.hasOneRegion =
                byId.values().stream().map(Member::region).distinct().count() <= 1;
        // Every request reads an owner list. Deduplicate the lists so that they stay in the CPU cache.
        Map<List<NodeId>, List<NodeId>> distinct = new HashMap<>();
        this.owners = owners.stream()
                .map(list -> distinct.computeIfAbsent(list, List::copyOf))
                .toList();
        this.voters = List.copyOf(voters);
        this.ownershipEpoch = List.copyOf(ownershipEpoch);
        this.transition = transition;
        this.caches = Collections.emptySortedMap();
        this.closed = Collections.emptySortedSet();
        this.fixedSettings = Collections.emptySortedMap();
        this.fenced = List.of();
        this.fencedIds = Set.of();
        this.users = ClusterUsers.UNSET;
        this.abandonment = null;
        checkOwners(this.owners, this.members, replicas);
        if (transition != null) {
            checkOwners(transition.owners(), transition.members(), nextReplicas());
        }
        if (ownershipEpoch.size() != partitions || !byId.keySet().containsAll(voters)) {
            throw new IllegalArgumentException("voters must be members, and each partition must have its epoch");
        }
    }

    private Ring(
            Ring ring,
            long epoch,
            ClusterId cluster,
            int version,
            SortedMap<String, CacheSettings> caches,
            SortedSet<String> closed,
            SortedMap<String, String> fixedSettings,
            List<Member> fenced,
            ClusterUsers users,
            @Nullable Abandonment abandonment) {
        this.cluster = cluster;
        this.version = version;
        this.epoch = epoch;
        this.partitions = ring.partitions;
        this.replicas = ring.replicas;
        this.members = ring.members;
        this.byId = ring.byId;
        this.hasOneRegion = ring.hasOneRegion;
        this.owners = ring.owners;
        this.voters = ring.voters;
        this.ownershipEpoch = ring.ownershipEpoch;
        this.transition = ring.transition;
        this.caches = Collections.unmodifiableSortedMap(caches);
        indexReplications();
        this.closed = Collections.unmodifiableSortedSet(closed);
        this.fixedSettings = Collections.unmodifiableSortedMap(fixedSettings);
        this.users = users;
        this.abandonment = abandonment;
        this.fenced = List.copyOf(fenced);
        this.fencedIds = Set.copyOf(fenced.stream().map(Member::id).toList());
    }

    /** Returns a copy with the given cluster id. A newly constructed ring has {@link ClusterId#NONE}. */
    public Ring withCluster(ClusterId clusterId) {
        return new Ring(this, epoch, clusterId, version, caches, closed, fixedSettings, fenced, users, abandonment);
    }

    /**
     * Returns a copy with exactly these caches.
     *
     * @param closedNames the names of the caches that are closed to requests
     */
    public Ring withCaches(Collection<CacheSettings> all, Collection<String> closedNames) {
        SortedMap<String, CacheSettings> byName = new TreeMap<>();
        all.forEach(cache -> byName.put(cache.name(), cache));
        checkArgument(byName.keySet().containsAll(closedNames), "some closed caches are not defined: %s", closedNames);
        return new Ring(
                this,
                epoch,
                cluster,
                version,
                byName,
                new TreeSet<>(closedNames),
                fixedSettings,
                fenced,
                users,
                abandonment);
    }

    /** Returns a copy with the given {@link #version}. A newly constructed ring has the newest supported version. */
    public Ring withVersion(int clusterVersion) {
        return new Ring(
                this, epoch, cluster, clusterVersion, caches, closed, fixedSettings, fenced, users, abandonment);
    }

    /** Returns a copy with the given {@link #fenced} nodes. */
    public Ring withFenced(List<Member> nodes) {
        return new Ring(this, epoch, cluster, version, caches, closed, fixedSettings, nodes, users, abandonment);
    }

    /** Returns a copy with the given {@link #users}. */
    public Ring withUsers(ClusterUsers newUsers) {
        return new Ring(this, epoch, cluster, version, caches, closed, fixedSettings, fenced, newUsers, abandonment);
    }

    /** Returns a copy with the given {@link #abandonment}. */
    public Ring withAbandonment(@Nullable Abandonment last) {
        return new Ring(this, epoch, cluster, version, caches, closed, fixedSettings, fenced, users, last);
    }

    Ring withEpoch(long newEpoch) {
        return new Ring(this, newEpoch, cluster, version, caches, closed, fixedSettings, fenced, users, abandonment);
    }

    /** Returns a copy of the same epoch for a client that reaches the nodes at the addresses that {@code mapping} sets. */
    public Ring withAddresses(UnaryOperator<Member> mapping) {
        Transition mapped = transition == null
                ? null
                : new Transition(
                        transition.change(),
                        transition.members().stream().map(mapping).toList(),
                        transition.owners(),
                        transition.synced());
        Ring copy = new Ring(
                epoch,
                partitions,
                replicas,
                members.stream().map(mapping).toList(),
                owners,
                voters,
                ownershipEpoch,
                mapped);
        return new Ring(copy, epoch, cluster, version, caches, closed, fixedSettings, fenced, users, abandonment);
    }

    /** Returns a copy with the given {@link #fixedSettings}. */
    public Ring withFixedSettings(Map<String, String> settings) {
        return new Ring(
                this, epoch, cluster, version, caches, closed, new TreeMap<>(settings), fenced, users, abandonment);
    }

    /**
     * Returns a ring of the next epoch with the same cluster id, version, partition count, replication factor, caches,
     * fixed settings, fenced nodes, users and abandonment.
     */
    Ring next(
            Collection<Member> nextMembers,
            List<List<NodeId>> nextOwners,
            List<NodeId> nextVoters,
            List<Long> nextOwnershipEpochs,
            @Nullable Transition nextTransition) {
        return next(replicas, nextMembers, nextOwners, nextVoters, nextOwnershipEpochs, nextTransition);
    }

    /** Returns a ring of the next epoch with the given replication factor. */
    Ring next(
            int nextReplicas,
            Collection<Member> nextMembers,
            List<List<NodeId>> nextOwners,
            List<NodeId> nextVoters,
            List<Long> nextOwnershipEpochs,
            @Nullable Transition nextTransition) {
        Ring next = new Ring(
                epoch + 1,
                partitions,
                nextReplicas,
                nextMembers,
                nextOwners,
                nextVoters,
                nextOwnershipEpochs,
                nextTransition);
        return new Ring(next, next.epoch, cluster, version, caches, closed, fixedSettings, fenced, users, abandonment);
    }

    private static Map<NodeId, Member> index(List<Member> members, @Nullable Transition transition) {
        Map<NodeId, Member> index = new LinkedHashMap<>();
        for (Member member : members) {
            checkArgument(index.put(member.id(), member) == null, "two members with the id %s", member.id());
        }
        if (transition != null) {
            transition.members().forEach(member -> index.putIfAbsent(member.id(), member));
        }
        return index;
    }

    private void indexReplications() {
        RingChange.SetReplicas change = replicationChange();
        caches.forEach((name, cache) -> replications.put(
                name,
                change != null && name.equals(change.cache())
                        ? new Replication(cache.replicas(), change.replicas())
                        : replication(cache.replicas())));
        replications.put(Caches.LOCKS, replication(replicas));
        replications.put(Caches.FUNCTIONS, replication(replicas));
    }

    private void checkOwners(List<List<NodeId>> lists, List<Member> among, int factor) {
        checkArgument(lists.size() == partitions, "%s lists of owners for %s partitions", lists.size(), partitions);
        Set<NodeId> known = new HashSet<>();
        among.forEach(member -> known.add(member.id()));
        for (List<NodeId> list : lists) {
            if (new HashSet<>(list).size() != list.size() || !known.containsAll(list)) {
                throw new IllegalArgumentException("owners must be distinct members: " + list);
            }
            if (firstOfEachRegion(list, factor).size() != list.size()) {
                throw new IllegalArgumentException("more than " + factor + " owners in a region: " + list);
            }
        }
    }

    /** Throws {@link IllegalArgumentException} if the partition count or replication factor is invalid. */
    static void checkShape(int partitions, int replicas) {
        if (partitions < 1 || partitions > Slots.COUNT || Integer.bitCount(partitions) != 1) {
            throw new IllegalArgumentException(
                    "partitions must be a power of two from 1 to " + Slots.COUNT + ": " + partitions);
        }
        checkArgument(
                replicas >= 1 && replicas <= MAX_REPLICAS, "replicas must be 1 to %s: %s", MAX_REPLICAS, replicas);
    }

    private List<NodeId> firstOfEachRegion(List<NodeId> list, int wanted) {
        if (hasOneRegion) {
            return list.subList(0, Math.min(wanted, list.size()));
        }
        Map<String, Integer> taken = new HashMap<>();
        List<NodeId> chosen = new ArrayList<>(list.size());
        for (NodeId id : list) {
            if (taken.merge(Objects.requireNonNull(regionOf(id)), 1, Integer::sum) <= wanted) {
                chosen.add(id);
            }
        }
        return Collections.unmodifiableList(chosen);
    }

    public ClusterId cluster() {
        return cluster;
    }

    /** Returns whether this ring belongs to the cluster with the given id. */
    public boolean belongsTo(ClusterId other) {
        return cluster.equals(other);
    }

    /** Returns the {@link ClusterVersion}, which never decreases from one ring to the next. */
    public int version() {
        return version;
    }

    public long epoch() {
        return epoch;
    }

    public int partitions() {
        return partitions;
    }

    /** Returns the replication factor per region. A region with fewer nodes has fewer replicas. */
    public int replicas() {
        return replicas;
    }

    /** Returns the cluster's replication factor once the change in progress, if any, has completed. */
    public int nextReplicas() {
        RingChange.SetReplicas change = replicationChange();
        return change != null && change.cache() == null ? change.replicas() : replicas;
    }

    /** Returns the change in progress if it changes a replication factor, otherwise null. */
    public RingChange.@Nullable SetReplicas replicationChange() {
        return transition != null && transition.change() instanceof RingChange.SetReplicas change ? change : null;
    }

    /**
     * Returns a cache's replication factor in this ring. Use it to select replicas: {@link CacheSettings} that were read
     * a moment earlier or later may belong to another ring.
     *
     * @param defaultReplicas the factor to use if this ring does not define the cache, such as an unused Redis database
     */
    public Replication replication(String cache, int defaultReplicas) {
        Replication defined = replications.get(cache);
        if (defined == null) {
            defined = replications.get(SystemCache.parentOf(cache));
        }
        return defined == null ? replication(defaultReplicas) : defined;
    }

    /** Returns a cache's replication factor in this ring; see {@link #replication(String, int)}. */
    public Replication replication(CacheSettings cache) {
        return replication(cache.name(), cache.replicas());
    }

    /** Returns the replication of the caches with the given factor, except one that is being changed individually. */
    public Replication replication(int replicasOfCache) {
        return replicasOfCache >= replicas
                ? new Replication(replicas, nextReplicas())
                : new Replication(replicasOfCache, Math.min(replicasOfCache, nextReplicas()));
    }

    /** Returns the members sorted by id, including a leaving node but not a joining one. */
    public List<Member> members() {
        return members;
    }

    /** Returns the members and any joining node. */
    public Collection<Member> participants() {
        return Collections.unmodifiableCollection(byId.values());
    }

    /** Returns a node's name, or its id if the ring is null or does not contain the node. */
    public static String nameOf(@Nullable Ring ring, NodeId node) {
        Member member = ring == null ? null : ring.member(node);
        return member == null ? node.toString() : member.name();
    }

    /** Returns the member or joining node with this id, or null. */
    public @Nullable Member member(NodeId id) {
        return byId.get(id);
    }

    /** Returns the region of a member or joining node, or null if the id is unknown. */
    public @Nullable String regionOf(NodeId id) {
        Member member = byId.get(id);
        return member == null ? null : member.region();
    }

    /**
     * Returns the nodes that any {@linkplain RecoverySteps recovery} has declared lost. Their messages are ignored, even
     * while they are still members.
     */
    public List<Member> fenced() {
        return fenced;
    }

    /** Returns whether all members are in the same region. */
    public boolean hasOneRegion() {
        return hasOneRegion;
    }

    /** Returns whether a node is {@link #fenced}. */
    public boolean isFenced(NodeId node) {
        return fencedIds.contains(node);
    }

    /** Returns the members whose majority decides the next ring. */
    public List<NodeId> voters() {
        return voters;
    }

    /** Returns the membership change in progress, or null. */
    public @Nullable Transition transition() {
        return transition;
    }

    /** Returns the last change that the cluster has abandoned by itself, however long ago, or null. */
    public @Nullable Abandonment abandonment() {
        return abandonment;
    }

    /**
     * Returns the settings, other than {@link #partitions}, that were fixed when the cluster was
     * founded. Keys are those of the configuration file. Values are in a canonical form, so they can be compared as
     * text.
     */
    public SortedMap<String, String> fixedSettings() {
        return fixedSettings;
    }

    /** Returns the cluster's users. The ring that a client receives has none. */
    public ClusterUsers users() {
        return users;
    }

    /** Returns the definitions of the cluster's caches, by name. */
    public SortedMap<String, CacheSettings> caches() {
        return caches;
    }

    /** Returns a cache's settings, or null. A {@link Database} that does not exist yet has those of its parent. */
    public @Nullable CacheSettings cacheOrParent(String name) {
        CacheSettings cache = caches().get(name);
        return cache != null ? cache : caches().get(Database.of(name).parent());
    }

    /** Returns whether a cache is being dropped and therefore rejects requests. */
    public boolean isClosed(String cache) {
        return closed.contains(cache);
    }

    /** Returns the names of the caches that are about to be dropped. */
    public SortedSet<String> closed() {
        return closed;
    }

    /** Returns the epoch in which a partition's owners or next owners last changed. */
    public long ownershipEpoch(int partition) {
        return ownershipEpoch.get(partition);
    }

    /**
     * Returns the highest ownership epoch of several partitions. If two rings agree on it, they agree on each of the
     * partitions, because any change in between would have raised it.
     */
    public long ownershipEpoch(List<Integer> somePartitions) {
        long epochOfAll = 0;
        for (int partition : somePartitions) {
            epochOfAll = Math.max(epochOfAll, ownershipEpoch(partition));
        }
        return epochOfAll;
    }

    List<Long> ownershipEpoch() {
        return ownershipEpoch;
    }

    List<List<NodeId>> owners() {
        return owners;
    }

    public int partitionOf(int slot) {
        return slot * partitions / Slots.COUNT;
    }

    public int slotsPerPartition() {
        return Slots.COUNT / partitions;
    }

    public int firstSlot(int partition) {
        return partition * slotsPerPartition();
    }

    public int lastSlot(int partition) {
        return firstSlot(partition + 1) - 1;
    }

    /** Returns all slots of the given partitions. */
    public SlotSet slotsOf(Collection<Integer> somePartitions) {
        BitSet slots = new BitSet(Slots.COUNT);
        somePartitions.forEach(partition -> slots.set(firstSlot(partition), firstSlot(partition + 1)));
        return SlotSet.of(slots);
    }

    /** Returns the first {@code limit} partitions that contain any of the slots, in ascending order. */
    public List<Integer> partitionsOf(SlotSet slots, int limit) {
        List<Integer> found = new ArrayList<>();
        int slot = slots.first();
        while (slot < Slots.COUNT && found.size() < limit) {
            found.add(partitionOf(slot));
            slot = slots.next(firstSlot(found.get(found.size() - 1) + 1));
        }
        return found;
    }

    /** Returns a partition's owners in preference order. */
    public List<NodeId> owners(int partition) {
        return owners.get(partition);
    }

    /**
     * Returns the owners that store a cache: the first {@code replicasOfCache} of each region, in preference order.
     *
     * @param replicasOfCache the cache's replication factor, at least 1; {@link #replicas()} or more selects all owners
     */
    public List<NodeId> owners(int partition, int replicasOfCache) {
        return first(owners.get(partition), replicasOfCache, replicas);
    }

    /** Returns whether the current transition changes a partition's owners, their order, or a replication factor. */
    public boolean isMoving(int partition) {
        return transition != null && transition.moves(partition, owners.get(partition));
    }

    /**
     * Returns a partition's future owners in preference order, or an empty list if it is not
     * {@linkplain #isMoving moving}.
     */
    public List<NodeId> nextOwners(int partition) {
        return transition != null && isMoving(partition) ? transition.owners().get(partition) : List.of();
    }

    /** Returns the future owners that will store a cache; see {@link #owners(int, int)}. */
    public List<NodeId> nextOwners(int partition, Replication replication) {
        return first(nextOwners(partition), replication.next(), nextReplicas());
    }

    private List<NodeId> first(List<NodeId> all, int replicasOfCache, int replicasOfRing) {
        if (replicasOfCache < 1) {
            throw new IllegalArgumentException("replicas must be at least 1: " + replicasOfCache);
        }
        return replicasOfCache >= replicasOfRing ? all : firstOfEachRegion(all, replicasOfCache);
    }

    /** Returns whether a node is a current or future owner of a partition, and thus receives its reads and writes. */
    public boolean isOwner(NodeId node, int partition, int replicasOfCache) {
        return isOwner(node, partition, replication(replicasOfCache));
    }

    /** Returns whether a node is a current or future replica of a cache in a partition. */
    public boolean isOwner(NodeId node, int partition, Replication replication) {
        return node.indexIn(owners(partition, replication.current())) >= 0
                || nextOwners(partition, replication).contains(node);
    }

    /** Returns the members that do not own the partition, in clockwise order. They store hints in a sloppy quorum. */
    public List<NodeId> fallbackNodes(int partition) {
        Set<NodeId> found = new LinkedHashSet<>();
        for (int step = 1; step < partitions && found.size() < members.size(); step++) {
            found.addAll(owners((partition + step) % partitions));
        }
        for (Member member : members) {
            found.add(member.id());
        }
        owners(partition).forEach(found::remove);
        nextOwners(partition).forEach(found::remove);
        return List.copyOf(found);
    }

    /**
     * Returns the fallback nodes for a cache. Owners beyond the cache's replication factor come first, followed by
     * {@link #fallbackNodes(int)}.
     */
    public List<NodeId> fallbackNodes(int partition, Replication replication) {
        Set<NodeId> found = new LinkedHashSet<>(owners(partition));
        found.addAll(fallbackNodes(partition));
        owners(partition, replication.current()).forEach(found::remove);
        nextOwners(partition, replication).forEach(found::remove);
        return List.copyOf(found);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof Ring that
                        && cluster.equals(that.cluster)
                        && version == that.version
                        && epoch == that.epoch
                        && partitions == that.partitions
                        && replicas == that.replicas
                        && members.equals(that.members)
                        && owners.equals(that.owners)
                        && voters.equals(that.voters)
                        && fenced.equals(that.fenced)
                        && ownershipEpoch.equals(that.ownershipEpoch)
                        && Objects.equals(transition, that.transition)
                        && Objects.equals(abandonment, that.abandonment)
                        && caches.equals(that.caches)
                        && closed.equals(that.closed)
                        && users.equals(that.users)
                        && fixedSettings.equals(that.fixedSettings));
    }

    @Override
    public int hashCode() {
        return Objects.hash(epoch, partitions, replicas, members);
    }

    @Override
    public String toString() {
        return "Ring[epoch " + epoch + ", " + members.size() + " members, " + partitions + " partitions x " + replicas
                + (transition == null ? "" : ", " + RingSteps.describe(this, transition.change())) + "]";
    }
}
