package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Seeds;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RingStepsTest {

    private static final int PARTITIONS = 8;
    private static final int MAX_NODES = 12;

    // ---- every change from any ring

    @Property(seed = "1", tries = 20)
    void changeReachesPlannedOwnersThroughJointRing(
            @ForAll @LongRange(min = 0) long seed, @ForAll @IntRange(min = 1, max = 5) int replicas)
            throws RingSteps.Refused {
        Random random = new Random(seed);
        Ring stable = ring(seed, replicas);
        for (RingChange change : changes(stable, random)) {
            List<Member> members = membersAfter(stable, change);
            List<List<NodeId>> planned = RingPlanner.next(stable, members).owners();
            Ring joint = RingSteps.start(stable, change);

            Ring ring = joint;
            while (ring.transition() != null) {
                assertThat(Objects.requireNonNull(ring.transition()).owners()).isEqualTo(planned);
                assertThat(ring.owners()).isEqualTo(stable.owners());
                assertThat(ring.members()).isEqualTo(stable.members());
                assertThat(ring.ownershipEpoch()).isEqualTo(joint.ownershipEpoch());
                assertThat(ring.voters()).isEqualTo(joint.voters());
                Set<NodeId> behind = RingSteps.pendingNodes(ring);
                NodeId next = List.copyOf(behind).get(random.nextInt(behind.size()));
                ring = assertSuccessor(ring, RingSteps.synced(ring, next));
                behind.remove(next);
                assertThat(RingSteps.pendingNodes(ring)).isEqualTo(behind);
            }

            assertSuccessor(stable, joint);
            assertThat(ring.owners()).isEqualTo(planned);
            assertThat(ring.members()).containsExactlyInAnyOrderElementsOf(members);
            assertThat(ring.voters()).isEqualTo(Voters.of(joint.voters(), members));
            for (int partition = 0; partition < PARTITIONS; partition++) {
                boolean changes = !planned.get(partition).equals(stable.owners(partition));
                assertThat(joint.isMoving(partition)).isEqualTo(changes && joint.transition() != null);
                assertThat(joint.ownershipEpoch(partition))
                        .isEqualTo(changes ? joint.epoch() : stable.ownershipEpoch(partition));
                assertThat(ring.ownershipEpoch(partition))
                        .isEqualTo(changes ? ring.epoch() : stable.ownershipEpoch(partition));
            }
        }
    }

    @Property(seed = "2", tries = 20)
    void abortRestoresOwnersAndFencesMovingPartitions(
            @ForAll @LongRange(min = 0) long seed, @ForAll @IntRange(min = 1, max = 5) int replicas)
            throws RingSteps.Refused {
        Random random = new Random(seed);
        Ring stable = ring(seed, replicas);
        for (RingChange change : changes(stable, random)) {
            Ring joint = RingSteps.start(stable, change);
            while (joint.transition() != null && random.nextBoolean()) {
                joint = RingSteps.synced(
                        joint, RingSteps.pendingNodes(joint).iterator().next());
            }
            if (joint.transition() == null) {
                continue;
            }

            Ring ring = assertSuccessor(joint, RingSteps.start(joint, new RingChange.Abort(change.subject())));

            assertThat(ring.transition()).isNull();
            assertThat(ring.owners()).isEqualTo(stable.owners());
            assertThat(ring.members()).isEqualTo(stable.members());
            // A node whose removal was aborted may or may not become a voter again.
            assertThat(ring.voters()).isEqualTo(Voters.of(joint.voters(), stable.members()));
            if (RingSteps.deadMember(change) == null) {
                assertThat(ring.voters()).isEqualTo(stable.voters());
            }
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertThat(ring.ownershipEpoch(partition))
                        .isEqualTo(joint.isMoving(partition) ? ring.epoch() : stable.ownershipEpoch(partition));
            }
        }
    }

    private static Ring assertSuccessor(Ring before, Ring after) {
        assertThat(after.epoch()).isEqualTo(before.epoch() + 1);
        assertThat(after.partitions()).isEqualTo(before.partitions());
        assertThat(after.replicas()).isEqualTo(before.replicas());
        assertThat(after.voters()).isNotEmpty();
        return after;
    }

    /**
     * Verifies the safety argument of {@link RingSteps} by enumeration, for every replication factor, overall and per
     * region. A write on a majority of the old owners must reach a majority of the new owners, whichever sufficient set
     * of sources they stream from.
     */
    @Property(seed = "3", tries = 10)
    void quorumWriteReachesMajorityOfNewOwners(
            @ForAll @LongRange(min = 0) long seed, @ForAll @IntRange(min = 1, max = 5) int replicas)
            throws RingSteps.Refused {
        Ring stable = ring(seed, replicas);
        for (RingChange change : changes(stable, new Random(seed))) {
            Ring joint = RingSteps.start(stable, change);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (joint.isMoving(partition)) {
                    assertNoQuorumWriteLost(joint, partition);
                }
            }
        }
    }

    @Test
    @Tag("random")
    void quorumWritesSurviveRandomRingChanges() {
        Seeds.runFor(Duration.ofSeconds(5), seed -> {
            int replicas = 1 + Math.floorMod(seed, 5);
            changeReachesPlannedOwnersThroughJointRing(seed, replicas);
            abortRestoresOwnersAndFencesMovingPartitions(seed, replicas);
            quorumWriteReachesMajorityOfNewOwners(seed, replicas);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "1, 3", "2, 3", "2, 2", "3, 3", "4, 5", "3, 5"})
    void quorumWriteSurvivesGrowingAndShrinking(int from, int replicas) throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, from, 2);
        Ring ring = RingPlanner.first(PARTITIONS, replicas, fleet.members());
        List<RingChange> changes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            changes.add(new RingChange.Join(fleet.joinZone("zone-" + i % 2)));
        }
        for (Member member : fleet.members().subList(0, 3 + from)) {
            changes.add(from % 2 == 0 ? new RingChange.Leave(member.id()) : new RingChange.Remove(member.id()));
        }

        for (RingChange change : changes) {
            ring = RingSteps.start(ring, change);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (ring.isMoving(partition)) {
                    assertNoQuorumWriteLost(ring, partition);
                }
            }
            while (ring.transition() != null) {
                ring = RingSteps.synced(
                        ring, RingSteps.pendingNodes(ring).iterator().next());
            }
        }

        assertThat(ring.members()).hasSize(1);
    }

    private static void assertNoQuorumWriteLost(Ring joint, int partition) {
        for (int replicas = 1; replicas <= joint.replicas(); replicas++) {
            List<NodeId> before = joint.owners(partition, replicas);
            List<NodeId> after = joint.nextOwners(partition, joint.replication(replicas));
            assertMajorityKeepsWrites(joint, partition, before, after);
            Set<String> regions = new TreeSet<>();
            before.forEach(owner -> regions.add(region(joint, owner)));
            for (String region : regions) {
                List<NodeId> inRegion = after.stream()
                        .filter(owner -> region(joint, owner).equals(region))
                        .toList();
                assertMajorityKeepsWrites(
                        joint,
                        partition,
                        before.stream()
                                .filter(owner -> region(joint, owner).equals(region))
                                .toList(),
                        // If a region is removed, the remaining regions must receive its writes.
                        inRegion.isEmpty() ? after : inRegion);
            }
        }
    }

    private static void assertMajorityKeepsWrites(Ring joint, int partition, List<NodeId> before, List<NodeId> after) {
        NodeId dead =
                RingSteps.deadMember(Objects.requireNonNull(joint.transition()).change());
        Set<NodeId> catchUp = new TreeSet<>();
        for (NodeId owner : after) {
            if (RingSteps.partitionsToCatchUp(joint, owner).contains(partition)) {
                assertThat(RingSteps.hasEnoughSources(joint, partition, all(joint, partition, owner)))
                        .as("all sources are enough")
                        .isTrue();
                catchUp.add(owner);
            }
        }
        for (Set<NodeId> held : smallestMajorities(before)) {
            if (dead != null && held.equals(Set.of(dead))) {
                continue; // Only the dead node stored this write, so it is lost.
            }
            long holders = after.stream()
                    .filter(owner -> held.contains(owner)
                            || (catchUp.contains(owner) && cannotMiss(joint, partition, owner, held)))
                    .count();
            if (2 * holders <= after.size()) {
                throw new AssertionError("held by " + held + " of " + before + ", then by " + holders + " of " + after
                        + ", partition " + partition + " of " + joint);
            }
        }
    }

    /** Returns whether every sufficient set of sources includes a node that stores the write. */
    private static boolean cannotMiss(Ring joint, int partition, NodeId node, Set<NodeId> held) {
        Set<NodeId> lacking = all(joint, partition, node);
        lacking.removeAll(held);
        return !RingSteps.hasEnoughSources(joint, partition, lacking);
    }

    /** Returns all sources of a node, including itself if it is an owner. */
    private static Set<NodeId> all(Ring joint, int partition, NodeId node) {
        Set<NodeId> all = new LinkedHashSet<>(RingSteps.sources(joint, node, partition));
        if (joint.owners(partition).contains(node)) {
            all.add(node);
        }
        return all;
    }

    /** Returns all minimal majorities, or a sample of them if there are more than eight owners. */
    private static List<Set<NodeId>> smallestMajorities(List<NodeId> owners) {
        List<Set<NodeId>> majorities = new ArrayList<>();
        int found = 0;
        int gap = owners.size() <= 8 ? 1 : owners.size() <= 12 ? 13 : 101;
        for (int bits = 0; bits < 1 << owners.size(); bits++) {
            if (Integer.bitCount(bits) == owners.size() / 2 + 1 && found++ % gap == 0) {
                Set<NodeId> majority = new TreeSet<>();
                for (int index = 0; index < owners.size(); index++) {
                    if ((bits >>> index & 1) == 1) {
                        majority.add(owners.get(index));
                    }
                }
                majorities.add(majority);
            }
        }
        return majorities;
    }

    private static String region(Ring ring, NodeId node) {
        return Objects.requireNonNull(ring.regionOf(node));
    }

    // ---- catching up

    @Test
    void onlyNextOwnersCatchUpOnJoin() throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, 6, 3);
        Ring stable = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Member newcomer = fleet.joinZone("zone-0");

        Ring joint = RingSteps.start(stable, new RingChange.Join(newcomer));

        assertThat(RingSteps.pendingNodes(joint)).contains(newcomer.id());
        for (NodeId node : RingSteps.pendingNodes(joint)) {
            for (int partition : RingSteps.partitionsToCatchUp(joint, node)) {
                assertThat(joint.nextOwners(partition)).contains(node);
            }
        }
    }

    @Test
    void allOwnersCatchUpWhenOwnerListShrinks() throws RingSteps.Refused {
        List<Member> members = Fleet.equal(1, 3, 3).members();
        Ring stable = RingPlanner.first(PARTITIONS, 3, members);

        Ring joint =
                RingSteps.start(stable, new RingChange.Leave(members.getFirst().id()));

        assertThat(RingSteps.pendingNodes(joint))
                .containsExactlyInAnyOrder(members.get(1).id(), members.get(2).id());
        assertThat(RingSteps.partitionsToCatchUp(joint, members.get(1).id())).hasSize(PARTITIONS);
    }

    @Test
    void deadNodeIsNeitherSourceNorVoter() throws RingSteps.Refused {
        List<Member> members = Fleet.equal(1, 5, 1).members();
        Ring stable = RingPlanner.first(PARTITIONS, 3, members);
        NodeId dead = members.getFirst().id();

        Ring joint = RingSteps.start(stable, new RingChange.Remove(dead));

        assertThat(stable.voters()).contains(dead);
        assertThat(joint.voters()).doesNotContain(dead).hasSize(3);
        for (NodeId node : RingSteps.pendingNodes(joint)) {
            for (int partition : RingSteps.partitionsToCatchUp(joint, node)) {
                assertThat(RingSteps.sources(joint, node, partition)).doesNotContain(dead, node);
            }
        }
    }

    @Test
    void twoOfThreeSourcesSufficeIfFirstOwnerIsIncluded() throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, 3, 3);
        Ring stable = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Ring joint = RingSteps.start(stable, new RingChange.Join(fleet.joinZone("zone-0")));
        int partition = RingSteps.partitionsToCatchUp(
                        joint, fleet.members().getLast().id())
                .getFirst();
        List<NodeId> owners = joint.owners(partition);

        assertThat(RingSteps.hasEnoughSources(joint, partition, Set.copyOf(owners.subList(0, 2))))
                .isTrue();
        assertThat(RingSteps.hasEnoughSources(joint, partition, Set.of(owners.getFirst())))
                .isFalse();
        // A cache with one replica is stored only on the first owner.
        assertThat(RingSteps.hasEnoughSources(joint, partition, Set.copyOf(owners.subList(1, 3))))
                .isFalse();
        assertThat(RingSteps.hasEnoughSources(joint, partition, Set.copyOf(owners.subList(1, 3)), List.of(3, 2)))
                .isTrue();
        assertThat(RingSteps.hasEnoughSources(joint, partition, Set.copyOf(owners.subList(1, 3)), List.of(3, 1)))
                .isFalse();
    }

    // ---- addresses

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void relocationChangesOnlyAddress(boolean inTransition) throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, 4, 2);
        Ring ring = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Member newcomer = fleet.joinZone("zone-1");
        if (inTransition) {
            ring = RingSteps.start(ring, new RingChange.Join(newcomer));
            ring = RingSteps.synced(ring, newcomer.id());
        }
        Member moved = inTransition ? newcomer : fleet.members().getFirst();

        Ring relocated =
                assertSuccessor(ring, RingSteps.start(ring, new RingChange.Relocate(moved.id(), "elsewhere", 7001)));

        assertThat(Objects.requireNonNull(relocated.member(moved.id())).address())
                .isEqualTo("elsewhere:7001");
        assertThat(relocated.owners()).isEqualTo(ring.owners());
        assertThat(relocated.ownershipEpoch()).isEqualTo(ring.ownershipEpoch());
        assertThat(relocated.voters()).isEqualTo(ring.voters());
        assertThat(RingSteps.pendingNodes(relocated)).isEqualTo(RingSteps.pendingNodes(ring));
    }

    @Test
    void changeWithoutDataMovementCompletesImmediately() throws RingSteps.Refused {
        List<Member> members = Fleet.equal(1, 1, 1).members();
        Ring ring = RingPlanner.first(PARTITIONS, 3, members);

        Ring heavier =
                RingSteps.start(ring, new RingChange.Move(members.getFirst().id(), "zone-0", 7));

        assertThat(heavier.transition()).isNull();
        assertThat(heavier.members().getFirst().weight()).isEqualTo(7);
        assertThat(heavier.ownershipEpoch()).isEqualTo(ring.ownershipEpoch());
    }

    // ---- rejected changes

    @Test
    void rejectsConcurrentChange() throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, 3, 3);
        Ring ring = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Member newcomer = fleet.joinZone("zone-0");
        Ring joint = RingSteps.start(ring, new RingChange.Join(newcomer));
        Member another = fleet.joinZone("zone-1");

        assertThatThrownBy(() -> RingSteps.start(joint, new RingChange.Join(another)))
                .isInstanceOfSatisfying(
                        RingSteps.Refused.class,
                        refused -> assertThat(refused.isRetryable()).isTrue())
                .hasMessageContainingAll("another change is in progress", newcomer.name() + "' joins", "abort");
        assertThatThrownBy(() -> RingSteps.start(joint, new RingChange.Abort(another.id())))
                .isInstanceOf(RingSteps.Refused.class)
                .hasMessageContainingAll("joins", another.id().abbreviated());
        assertThatThrownBy(() -> RingSteps.synced(joint, another.id()))
                .isInstanceOf(RingSteps.Refused.class)
                .hasMessageContaining("no partitions to bootstrap");
    }

    @Test
    void rejectsInvalidChangesWithReason() {
        Fleet fleet = Fleet.equal(1, 3, 3);
        Ring ring = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Ring single = RingPlanner.first(PARTITIONS, 3, fleet.members().subList(0, 1));
        Member first = fleet.members().getFirst();
        Member nonMember = fleet.joinZone("zone-0");

        assertRejected(ring, new RingChange.Abort(first.id()), "no ring change is in progress");
        assertRejected(ring, new RingChange.Join(first), "already a member");
        assertRejected(ring, new RingChange.Join(named(nonMember, first.name(), "region-0")), "choose another name");
        assertRejected(ring, new RingChange.Leave(nonMember.id()), "is not a member of the ring at epoch 1");
        assertRejected(ring, new RingChange.Remove(nonMember.id()), "is not a member");
        assertRejected(ring, new RingChange.Move(nonMember.id(), "zone-0", 1), "is not a member");
        assertRejected(ring, new RingChange.Move(first.id(), "zone-0", 0), "weight");
        assertRejected(ring, new RingChange.Relocate(nonMember.id(), "elsewhere", 7001), "is not a member");
        assertRejected(ring, new RingChange.Relocate(first.id(), "elsewhere", 0), "port");
        assertRejected(ring, new RingChange.Replace(nonMember.id(), nonMember), "is not a member");
        assertRejected(ring, new RingChange.Replace(first.id(), first), "already a member");
        assertRejected(ring, new RingChange.Replace(first.id(), fleet.members().get(1)), "already a member");
        assertRejected(
                ring,
                new RingChange.Replace(
                        first.id(), named(nonMember, fleet.members().get(1).name(), "region-0")),
                "choose another name");
        assertRejected(
                ring,
                new RingChange.Replace(first.id(), named(nonMember, "new", "region-1")),
                "a replacement must be in the same region");
        assertRejected(single, new RingChange.Leave(first.id()), "the last member");
        assertRejected(single, new RingChange.Remove(first.id()), "the last member");
        assertRejected(single, new RingChange.Replace(first.id(), nonMember), "the last member");
    }

    private static void assertRejected(Ring ring, RingChange change, String reason) {
        assertThatThrownBy(() -> RingSteps.start(ring, change))
                .as(change.toString())
                .isInstanceOfSatisfying(
                        RingSteps.Refused.class,
                        refused -> assertThat(refused.isRetryable()).isFalse())
                .hasMessageContaining(reason);
    }

    @Test
    void replacementMayReuseDeadNodeName() throws RingSteps.Refused {
        Fleet fleet = Fleet.equal(1, 3, 3);
        Ring ring = RingPlanner.first(PARTITIONS, 3, fleet.members());
        Member dead = fleet.members().getFirst();
        Member replacement = named(fleet.joinZone("zone-0"), dead.name(), "region-0");

        Ring joint = RingSteps.start(ring, new RingChange.Replace(dead.id(), replacement));
        Ring done = RingSteps.synced(joint, replacement.id());

        assertThat(RingSteps.pendingNodes(joint)).containsExactly(replacement.id());
        assertThat(done.member(dead.id())).isNull();
        assertThat(done.member(replacement.id())).isEqualTo(replacement);
        assertThat(RingSteps.describe(joint, new RingChange.Replace(dead.id(), replacement)))
                .contains(dead.name(), "replaces");
    }

    private static Member named(Member member, String name, String region) {
        return new Member(member.id(), name, member.host(), member.port(), region, member.zone(), member.weight());
    }

    // ---- test data

    private static Ring ring(long seed, int replicas) {
        return RingPlanner.first(
                PARTITIONS, replicas, Fleet.random(seed, MAX_NODES).members());
    }

    /** Returns a change of each type that moves data, for randomly chosen nodes. */
    private static List<RingChange> changes(Ring ring, Random random) {
        List<Member> members = ring.members();
        Member any = members.get(random.nextInt(members.size()));
        Member other = members.get(random.nextInt(members.size()));
        List<RingChange> changes = new ArrayList<>();
        changes.add(new RingChange.Join(newcomer(random, "region-" + random.nextInt(3))));
        changes.add(new RingChange.Move(any.id(), "zone-" + random.nextInt(4), 1 + random.nextInt(9)));
        changes.add(new RingChange.Move(other.id(), other.zone(), 1 + random.nextInt(9)));
        if (members.size() > 1) {
            changes.add(new RingChange.Leave(any.id()));
            changes.add(new RingChange.Remove(any.id()));
            changes.add(new RingChange.Replace(other.id(), newcomer(random, other.region())));
        }
        return changes;
    }

    private static Member newcomer(Random random, String region) {
        NodeId id = new NodeId(random.nextLong(), random.nextLong());
        return new Member(
                id,
                "new-" + id.abbreviated(),
                "localhost",
                7000,
                region,
                "zone-" + random.nextInt(4),
                1 + random.nextInt(3));
    }

    private static List<Member> membersAfter(Ring ring, RingChange change) {
        List<Member> members = new ArrayList<>(ring.members());
        switch (change) {
            case RingChange.Join join -> members.add(join.member());
            case RingChange.Leave leave ->
                members.removeIf(member -> member.id().equals(leave.subject()));
            case RingChange.Remove remove ->
                members.removeIf(member -> member.id().equals(remove.subject()));
            case RingChange.Replace replace -> {
                members.removeIf(member -> member.id().equals(replace.dead()));
                members.add(replace.replacement());
            }
            case RingChange.Move move ->
                members.replaceAll(member -> member.id().equals(move.subject())
                        ? new Member(
                                member.id(),
                                member.name(),
                                member.host(),
                                member.port(),
                                member.region(),
                                move.zone(),
                                move.weight())
                        : member);
            case RingChange.SetReplicas ignored -> {}
            case RingChange.Relocate ignored -> throw new IllegalStateException("moves nothing");
            case RingChange.TestOnly ignored -> throw new IllegalStateException("moves nothing");
            case RingChange.Abort ignored -> throw new IllegalStateException("moves nothing");
        }
        return members;
    }
}
