package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Pure functions that compute the sequence of rings for a membership change.
 *
 * <p>Ownership changes while requests are served, nodes learn of rings at different times, and any node may crash. Read
 * and write quorums must still always intersect (invariants 2 and 7). A change therefore passes through three phases,
 * with each ring decided by the voters of the previous one:
 * <ol>
 *   <li><i>Stable</i>, with the old owners.
 *   <li><i>Joint</i>: every operation must meet its consistency level among both the old and the new owners. The lists
 *       usually overlap enough that this needs no extra requests.
 *   <li><i>Stable</i>, with the new owners.
 * </ol>
 *
 * <p>A replica rejects requests that were routed before the partition's last ownership change
 * ({@link Ring#ownershipEpoch}), so each operation runs in a single phase. Joint quorums intersect those of both other
 * phases, but phases 1 and 3 need not intersect. Phase 3 may therefore start only when no phase 1 operation can succeed
 * any more and the new owners have all its writes.
 *
 * <p>Catching up ensures both. Each {@linkplain #pendingNodes pending node} reads the partition from
 * {@linkplain #hasEnoughSources enough owners} to intersect every majority. These owners have adopted the joint ring,
 * reject older requests, and have completed the writes that they accepted earlier. Phase 3 starts when all nodes have
 * {@linkplain #synced caught up}.
 *
 * <p>Every node that gains data must catch up. If a partition's owner list shrinks, all remaining owners must, because
 * a write on two of three owners may be on only one of the remaining two.
 */
public final class RingSteps {

    private RingSteps() {}

    /** Thrown when a change is rejected. The message gives the reason and the remedy. */
    public static final class Refused extends Exception {

        private final boolean isRetryable;

        public Refused(String reason) {
            this(reason, false);
        }

        Refused(String reason, boolean isRetryable) {
            super(reason);
            this.isRetryable = isRetryable;
        }

        /** Returns whether the change only conflicts with a concurrent change, so that a retry may succeed. */
        public boolean isRetryable() {
            return isRetryable;
        }
    }

    /**
     * Returns the ring that starts a change, or that completes it if no data has to move.
     *
     * @throws Refused if another change is in progress or this change is invalid
     */
    public static Ring start(Ring ring, RingChange change) throws Refused {
        ClusterVersion.require(ring, change.sinceVersion(), "this change");
        Transition inProgress = ring.transition();
        if (change instanceof RingChange.Abort) {
            if (inProgress == null) {
                throw new Refused("no ring change is in progress");
            }
            if (!inProgress.change().subject().equals(change.subject())) {
                throw new Refused("a different change is in progress: " + describe(ring, inProgress.change())
                        + "; there is none to abort for " + name(ring, change.subject()));
            }
            if (RecoverySteps.isInProgress(ring)) {
                throw new Refused(
                        "a recovery cannot be aborted; if it waits for another lost node, run 'ring recover' for that node");
            }
            return abort(ring);
        }
        if (change instanceof RingChange.TestOnly) {
            return ClusterVersion.nextRing(ring, ring.version());
        }
        if (change instanceof RingChange.Relocate relocate) {
            return relocate(ring, relocate);
        }
        if (inProgress != null) {
            throw new Refused(
                    "another change is in progress: " + describe(ring, inProgress.change())
                            + "; wait for it to finish, or cancel it with 'ring abort'",
                    true);
        }
        if (change instanceof RingChange.SetReplicas setReplicas) {
            return begin(ring, ReplicationSteps.plan(ring, setReplicas), ring.voters());
        }
        List<Member> next = members(ring, change);
        Ring planned = RingPlanner.next(ring, next);
        List<NodeId> voters = ring.voters();
        NodeId dead = deadMember(change);
        if (dead != null) {
            List<Member> liveMembers = new ArrayList<>(ring.members());
            liveMembers.removeIf(member -> member.id().equals(dead));
            voters = Voters.of(voters, liveMembers);
        }
        return begin(ring, new Transition(change, next, planned.owners(), List.of()), voters);
    }

    private static Ring begin(Ring ring, Transition transition, List<NodeId> voters) throws Refused {
        Ring joint = ring.next(ring.members(), ring.owners(), voters, ownershipEpochs(ring, transition), transition);
        if (joint.replicationChange() != null) {
            ReplicationSteps.checkQuorums(joint);
        }
        return pendingNodes(joint).isEmpty() ? complete(ring, joint) : joint;
    }

    /**
     * Returns the dead member that the change removes or replaces, or null. That member neither votes nor serves as a
     * streaming source.
     */
    public static @Nullable NodeId deadMember(RingChange change) {
        if (change instanceof RingChange.Remove remove) {
            return remove.subject();
        }
        return change instanceof RingChange.Replace replace ? replace.dead() : null;
    }

    private static List<Member> members(Ring ring, RingChange change) throws Refused {
        List<Member> next = new ArrayList<>(ring.members());
        if (change instanceof RingChange.Join join) {
            requireNewMember(ring, join.member());
            next.add(join.member());
        } else if (change instanceof RingChange.Leave leave) {
            remove(ring, next, leave.subject());
        } else if (change instanceof RingChange.Remove removal) {
            remove(ring, next, removal.subject());
        } else if (change instanceof RingChange.Replace replace) {
            Member dead = member(ring, replace.dead());
            remove(ring, next, dead.id());
            Member replacement = replace.replacement();
            if (!replacement.name().equals(dead.name())) {
                requireNewMember(ring, replacement);
            } else if (ring.member(replacement.id()) != null) {
                throw new Refused("'" + replacement.name() + "' is already a member");
            }
            if (!replacement.region().equals(dead.region())) {
                throw new Refused("'" + replacement.name() + "' is in region '" + replacement.region() + "' and '"
                        + dead.name() + "' was in '" + dead.region() + "'; a replacement must be in the same region");
            }
            next.add(replacement);
        } else if (change instanceof RingChange.Move move) {
            Member member = member(ring, move.subject());
            next.remove(member);
            next.add(altered(member, member.host(), member.port(), move.zone(), move.weight()));
        } else {
            throw new IllegalStateException("this ring change moves no partitions: " + change);
        }
        return next;
    }

    private static Member altered(Member member, String host, int port, String zone, int weight) throws Refused {
        try {
            return new Member(member.id(), member.name(), host, port, member.region(), zone, weight);
        } catch (IllegalArgumentException e) {
            throw new Refused(String.valueOf(e.getMessage()));
        }
    }

    private static void requireNewMember(Ring ring, Member member) throws Refused {
        for (Member other : ring.participants()) {
            if (other.id().equals(member.id())) {
                throw new Refused("'" + member.name() + "' is already a member");
            }
            if (other.name().equals(member.name())) {
                throw new Refused("the name '" + other.name() + "' is already in use (by the node at " + other.address()
                        + "): choose another name, or take over from the existing node with 'replace'");
            }
        }
    }

    private static Member member(Ring ring, NodeId id) throws Refused {
        Member member = ring.member(id);
        if (member == null || !ring.members().contains(member)) {
            throw notAMember(ring, id);
        }
        return member;
    }

    static Refused notAMember(Ring ring, NodeId id) {
        return new Refused(name(ring, id) + " is not a member of the ring at epoch " + ring.epoch());
    }

    private static void remove(Ring ring, List<Member> next, NodeId id) throws Refused {
        Member member = member(ring, id);
        next.remove(member);
        if (next.isEmpty()) {
            // If the last member is dead, no voter is left either.
            throw new Refused("'" + member.name() + "' is the last member: removing it would lose all data");
        }
    }

    /** Changes the address of a member or a joining node, which may also restart at a new address. */
    private static Ring relocate(Ring ring, RingChange.Relocate relocate) throws Refused {
        if (ring.member(relocate.subject()) == null) {
            throw notAMember(ring, relocate.subject());
        }
        Transition transition = ring.transition();
        Transition relocated = transition == null
                ? null
                : new Transition(
                        transition.change(),
                        relocated(transition.members(), relocate),
                        transition.owners(),
                        transition.synced());
        return ring.next(
                relocated(ring.members(), relocate), ring.owners(), ring.voters(), ring.ownershipEpoch(), relocated);
    }

    private static List<Member> relocated(List<Member> members, RingChange.Relocate relocate) throws Refused {
        List<Member> relocated = new ArrayList<>();
        for (Member member : members) {
            relocated.add(
                    member.id().equals(relocate.subject())
                            ? altered(member, relocate.host(), relocate.port(), member.zone(), member.weight())
                            : member);
        }
        return relocated;
    }

    static Ring abort(Ring ring) {
        List<Long> ownershipEpochs = ownershipEpochs(ring, Objects.requireNonNull(ring.transition()));
        return ring.next(
                ring.members(), ring.owners(), Voters.of(ring.voters(), ring.members()), ownershipEpochs, null);
    }

    private static List<Long> ownershipEpochs(Ring ring, Transition transition) {
        List<Long> ownershipEpochs = new ArrayList<>();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            boolean changes = transition.moves(partition, ring.owners(partition));
            ownershipEpochs.add(changes ? ring.epoch() + 1 : ring.ownershipEpoch(partition));
        }
        return ownershipEpochs;
    }

    /**
     * Returns the next ring, which records that a node has caught up. Completes the change if it was the last pending
     * node.
     *
     * @throws Refused if the node does not need to catch up
     */
    public static Ring synced(Ring ring, NodeId node) throws Refused {
        Transition transition = ring.transition();
        if (transition == null || !pendingNodes(ring).contains(node)) {
            throw new Refused(name(ring, node) + " has no partitions to bootstrap in ring epoch " + ring.epoch());
        }
        Set<NodeId> synced = new TreeSet<>(transition.synced());
        synced.add(node);
        Transition updated =
                new Transition(transition.change(), transition.members(), transition.owners(), List.copyOf(synced));
        Ring next = ring.next(ring.members(), ring.owners(), ring.voters(), ring.ownershipEpoch(), updated);
        return pendingNodes(next).isEmpty() ? complete(ring, next) : next;
    }

    /** Returns the successor of {@code ring} in which the transition of {@code joint} has completed. */
    static Ring complete(Ring ring, Ring joint) {
        Transition transition = Objects.requireNonNull(joint.transition());
        return ring.next(
                        joint.nextReplicas(),
                        transition.members(),
                        transition.owners(),
                        Voters.of(ring.voters(), transition.members()),
                        ownershipEpochs(ring, transition),
                        null)
                .withCaches(ReplicationSteps.nextCaches(joint), ring.closed());
    }

    /** Returns the nodes that still have to catch up, sorted by id, or an empty set if no change is in progress. */
    public static Set<NodeId> pendingNodes(Ring ring) {
        Set<NodeId> pendingNodes = new TreeSet<>();
        Transition transition = ring.transition();
        if (transition == null) {
            return pendingNodes;
        }
        for (Member member : transition.members()) {
            if (!transition.synced().contains(member.id())
                    && !partitionsToCatchUp(ring, member.id()).isEmpty()) {
                pendingNodes.add(member.id());
            }
        }
        return pendingNodes;
    }

    /** Returns the dead nodes for which the change in progress waits, either to catch up or as sources. */
    public static Set<NodeId> blockingNodes(Ring ring, Predicate<NodeId> isDead) {
        Set<Integer> factors = new TreeSet<>(Set.of(ring.replicas()));
        ring.caches()
                .values()
                .forEach(cache -> factors.add(ring.replication(cache).current()));
        Set<NodeId> dead =
                ring.participants().stream().map(Member::id).filter(isDead).collect(Collectors.toSet());
        Set<NodeId> needed = new TreeSet<>();
        for (NodeId node : pendingNodes(ring)) {
            needed.add(node);
            for (int partition : partitionsToCatchUp(ring, node)) {
                List<NodeId> sources = sources(ring, node, partition);
                Set<NodeId> readable = new TreeSet<>(sources);
                readable.removeAll(dead);
                readable.add(node);
                if (ReplicationSteps.isLowering(ring) || !hasEnoughSources(ring, partition, readable, factors)) {
                    needed.addAll(sources);
                }
            }
        }
        needed.retainAll(dead);
        return needed;
    }

    /** Returns all partitions that a node must stream in the current change, including those it has finished. */
    public static List<Integer> partitionsToCatchUp(Ring ring, NodeId node) {
        if (ring.transition() == null) {
            return List.of();
        }
        return IntStream.range(0, ring.partitions())
                .filter(partition -> ring.isMoving(partition) && mustCatchUp(ring, node, partition))
                .boxed()
                .toList();
    }

    private static boolean mustCatchUp(Ring ring, NodeId node, int partition) {
        if (!ring.nextOwners(partition).contains(node)) {
            return false;
        }
        if (ring.owners(partition).stream().anyMatch(ring::isFenced)) {
            return true;
        }
        RingChange.SetReplicas change = ring.replicationChange();
        if (change != null && change.cache() != null) {
            return mustCatchUp(ring, node, partition, ReplicationSteps.replication(ring, change));
        }
        // A cache with fewer replicas uses only the first owners, so an owner that moves forward may lack its data.
        return IntStream.rangeClosed(1, ring.replicas())
                .anyMatch(replicas -> mustCatchUp(ring, node, partition, ring.replication(replicas)));
    }

    private static boolean mustCatchUp(Ring ring, NodeId node, int partition, Replication replication) {
        List<NodeId> before = ring.owners(partition, replication.current());
        List<NodeId> after = ring.nextOwners(partition, replication);
        return after.contains(node) && (after.size() < before.size() || !before.contains(node));
    }

    /**
     * Returns the owners that a node can stream a partition from, in preference order. Excludes the node itself, and
     * dead or fenced members.
     */
    public static List<NodeId> sources(Ring ring, NodeId node, int partition) {
        List<NodeId> sources = new ArrayList<>(ring.owners(partition));
        sources.remove(node);
        Transition transition = ring.transition();
        if (transition != null) {
            sources.removeIf(source -> source.equals(deadMember(transition.change())) || ring.isFenced(source));
        }
        return Collections.unmodifiableList(sources);
    }

    /** Applies {@link #hasEnoughSources(Ring, int, Set, Collection)} to every possible replication factor. */
    public static boolean hasEnoughSources(Ring ring, int partition, Set<NodeId> read) {
        return hasEnoughSources(
                ring,
                partition,
                read,
                IntStream.rangeClosed(1, ring.replicas()).boxed().toList());
    }

    /**
     * Returns whether the sources intersect every majority of the owners, both overall and in each region. If so, they
     * have every value that was written or read at a quorum before the change, and no older operation can reach a
     * quorum without them. If the only owner is dead, its data is lost and no source is required. If too many owners
     * are {@linkplain Ring#fenced fenced}, all the others are required.
     *
     * <p>A cache with fewer replicas than the ring forms its quorums among the first owners, so each replication factor
     * is checked separately. For example, a cache with one replica requires the first owner.
     *
     * @param read the sources that were read completely, and the node itself if it is an owner
     * @param replicas all replication factors in use
     */
    public static boolean hasEnoughSources(Ring ring, int partition, Set<NodeId> read, Collection<Integer> replicas) {
        Transition transition = ring.transition();
        NodeId dead = transition == null ? null : deadMember(transition.change());
        return replicas.stream()
                .allMatch(number -> intersectsEveryMajority(ring, ring.owners(partition, number), read, dead));
    }

    private static boolean intersectsEveryMajority(
            Ring ring, List<NodeId> all, Set<NodeId> read, @Nullable NodeId dead) {
        Map<String, List<NodeId>> groups = new TreeMap<>();
        for (NodeId owner : all) {
            groups.computeIfAbsent("", owners -> new ArrayList<>()).add(owner);
            groups.computeIfAbsent("region " + ring.regionOf(owner), region -> new ArrayList<>())
                    .add(owner);
        }
        for (List<NodeId> owners : groups.values()) {
            long met = owners.stream().filter(read::contains).count();
            boolean isLost = owners.size() == 1 && owners.get(0).equals(dead);
            boolean hasAllSurvivors = owners.stream().allMatch(owner -> read.contains(owner) || ring.isFenced(owner));
            if (2 * met < owners.size() && !isLost && !hasAllSurvivors) {
                return false;
            }
        }
        return true;
    }

    /** Returns a human-readable description of a change. */
    public static String describe(Ring ring, RingChange change) {
        if (change instanceof RingChange.SetReplicas set) {
            return "the replication factor of " + (set.cache() == null ? "the cluster" : "cache '" + set.cache() + "'")
                    + " changes to " + set.replicas();
        }
        String subject = name(ring, change.subject());
        if (change instanceof RingChange.Join) {
            return subject + " joins";
        }
        if (change instanceof RingChange.Leave) {
            return subject + " leaves";
        }
        if (change instanceof RingChange.Remove) {
            return ring.isFenced(change.subject()) ? "the fenced nodes are removed" : subject + " is removed";
        }
        if (change instanceof RingChange.Replace replace) {
            return subject + " replaces " + name(ring, replace.dead());
        }
        if (change instanceof RingChange.Move move) {
            return subject + " moves to zone " + move.zone() + ", weight " + move.weight();
        }
        if (change instanceof RingChange.Relocate relocate) {
            return subject + " changes its address to " + relocate.host() + ":" + relocate.port();
        }
        if (change instanceof RingChange.TestOnly) {
            return "nothing changes";
        }
        if (change instanceof RingChange.Abort) {
            return "the current change is aborted";
        }
        throw new IllegalStateException("unknown ring change type: " + change);
    }

    private static String name(Ring ring, NodeId id) {
        return "'" + Ring.nameOf(ring, id) + "'";
    }
}
