package io.murmur.model.ring;

import static io.murmur.model.ring.RingAssertions.assertFair;
import static io.murmur.model.ring.RingAssertions.assertFirstOwnersEven;
import static io.murmur.model.ring.RingAssertions.assertSpread;
import static io.murmur.model.ring.RingAssertions.displaced;
import static io.murmur.model.ring.RingAssertions.gained;
import static io.murmur.model.ring.RingAssertions.load;
import static io.murmur.model.ring.RingAssertions.loads;
import static io.murmur.model.ring.RingAssertions.moved;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Seeds;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RingPlannerTest {

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 3);
    }

    static IntStream sizes() {
        return IntStream.of(1, 2, 3, 4, 5, 6, 7, 9, 12, 16, 25, 50, 99, 100, 128, 199, 200);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void firstRingIsSpreadAndBalanced(long seed) {
        Fleet fleet = Fleet.random(seed, 200);

        Ring ring = RingPlanner.first(256, 1 + (int) (seed % 5), fleet.members());

        assertThat(ring.epoch()).isEqualTo(1);
        assertSpread(ring);
        assertFair(ring);
        assertFirstOwnersEven(ring);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void randomChangesKeepBalanceWithFewMoves(long seed) {
        Fleet fleet = Fleet.random(seed, 40);
        Ring ring = RingPlanner.first(128, 1 + (int) (seed % 4), fleet.members());
        for (int epoch = 2; epoch <= 16; epoch++) {
            fleet.change();

            Ring next = RingPlanner.next(ring, fleet.shuffled());

            assertThat(next.epoch()).isEqualTo(epoch);
            assertSpread(next);
            assertFair(next);
            assertFirstOwnersEven(next);
            // Each gained or displaced replica must move, and may force at most one other replica to move.
            assertThat(moved(ring, next)).isLessThanOrEqualTo(2 * (gained(ring, next) + displaced(ring, next)));
            ring = next;
        }
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void equalNodesDifferByAtMostOnePartition(int nodesPerZone) {
        for (int zones = 1; zones <= 4 && zones * nodesPerZone <= 200; zones++) {
            Ring ring = RingPlanner.first(
                    512,
                    3,
                    Fleet.equal(nodesPerZone, nodesPerZone * zones, zones).members());

            assertThat(gap(ring, 1)).isLessThanOrEqualTo(1);
            assertThat(gap(ring, 3)).isLessThanOrEqualTo(1);
            if (zones
                    != 2) { // With two zones, a second owner is often the only one of its zone, and there is no choice.
                assertThat(gap(ring, 2)).isLessThanOrEqualTo(2);
            }
        }
    }

    /** Returns the difference between the highest and lowest node load, counting only the first owners. */
    private static int gap(Ring ring, int firstOwners) {
        var loads = loads(ring, firstOwners).values();
        return Collections.max(loads) - Collections.min(loads);
    }

    @Test
    void loadFollowsWeight() {
        List<Member> members = new ArrayList<>();
        for (int weight = 1; weight <= 3; weight++) {
            members.add(new Member(new NodeId(weight, weight), "n" + weight, "localhost", 7000, "r", "z", weight));
        }

        Ring ring = RingPlanner.first(1024, 1, members);

        assertThat(loads(ring).values()).containsExactly(171, 341, 512);
    }

    @Test
    void heavyNodeOwnsEachPartitionAtMostOnce() {
        List<Member> members = new ArrayList<>();
        for (int weight : new int[] {1, 1, 1000}) {
            int number = members.size();
            members.add(new Member(new NodeId(number, 0), "n" + number, "localhost", 7000, "r", "z", weight));
        }

        Ring ring = RingPlanner.first(64, 2, members);

        assertThat(loads(ring).values()).containsExactly(32, 32, 64);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void ignoresMemberOrder(long seed) {
        Fleet fleet = Fleet.random(seed, 60);

        Ring ring = RingPlanner.first(128, 3, fleet.members());
        Ring same = RingPlanner.first(128, 3, fleet.shuffled());
        fleet.change();
        Ring next = RingPlanner.next(ring, fleet.shuffled());
        Ring sameNext = RingPlanner.next(same, fleet.shuffled());

        assertThat(same).isEqualTo(ring);
        assertThat(sameNext).isEqualTo(next);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void unchangedMembersKeepOwnership(long seed) {
        Fleet fleet = Fleet.random(seed, 60);
        Ring ring = RingPlanner.first(128, 3, fleet.members());

        Ring next = RingPlanner.next(ring, fleet.shuffled());

        for (int partition = 0; partition < 128; partition++) {
            assertThat(next.owners(partition)).isEqualTo(ring.owners(partition));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "3, 1", "3, 2", "3, 3", "5, 3"})
    void joinMovesPartitionsOnlyToNewNode(int replicas, int zones) {
        for (int nodes = Math.max(replicas, zones); nodes <= 100; nodes += 7) {
            Fleet fleet = Fleet.equal(nodes, nodes, zones);
            Ring before = RingPlanner.first(512, replicas, fleet.members());
            Member newcomer = fleet.joinZone("zone-" + nodes % zones);

            Ring after = RingPlanner.next(before, fleet.members());

            assertThat(moved(before, after)).isEqualTo(load(after, newcomer));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "3, 1", "3, 3", "5, 5"})
    void leaveMovesOnlyPartitionsOfLeavingNode(int replicas, int zones) {
        for (int nodes = (replicas + 1) * zones; nodes <= 100; nodes += 7) {
            Fleet fleet = Fleet.equal(nodes, nodes, zones);
            Ring before = RingPlanner.first(512, replicas, fleet.members());
            Member leaver = fleet.leave();

            Ring after = RingPlanner.next(before, fleet.members());

            assertThat(moved(before, after)).isEqualTo(load(before, leaver));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void movesMinimumNumberOfReplicas(long seed) {
        Fleet fleet = Fleet.randomOfOneRegion(seed, 5);
        Ring before = RingPlanner.first(4, 1 + (int) (seed % 3), fleet.members());
        for (int change = 0; change < 6; change++) {
            fleet.change();

            Ring after = RingPlanner.next(before, fleet.members());

            assertThat(new Search(before, after).betterRing())
                    .as("change %d", change)
                    .isEmpty();
            before = after;
        }
    }

    @Test
    @Tag("random")
    void plannerInvariantsHoldForManyRandomSeeds() {
        Seeds.runFor(Duration.ofSeconds(10), seed -> {
            firstRingIsSpreadAndBalanced(seed);
            randomChangesKeepBalanceWithFewMoves(seed);
            ignoresMemberOrder(seed);
            unchangedMembersKeepOwnership(seed);
            movesMinimumNumberOfReplicas(seed);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 12})
    void nodesOfDifferentZonesFormFewGroups(int founders) {
        Fleet fleet = Fleet.equal(1, founders, 3);
        Ring ring = RingPlanner.first(1024, 3, fleet.members());
        for (int node = founders; node < 12; node++) {
            fleet.joinZone("zone-" + node % 3);
            ring = RingPlanner.next(ring, fleet.members());
        }

        Map<Set<NodeId>, Integer> groups = new HashMap<>();
        for (int partition = 0; partition < 1024; partition++) {
            groups.merge(Set.copyOf(ring.owners(partition)), 1, Integer::sum);
        }

        // Independent choices in the zones would give 64 groups of 16 partitions.
        assertThat(groups.values()).filteredOn(partitions -> partitions > 240).hasSize(4);
    }

    @Test
    void nodeKeepsPartitionsWhenChangingRegion() {
        List<Member> members = new ArrayList<>(Fleet.equal(1, 6, 3).members());
        Member mover = members.getFirst();
        Ring before = RingPlanner.first(64, 3, members);
        members.set(0, new Member(mover.id(), mover.name(), mover.host(), mover.port(), "region-1", "zone-0", 1));

        Ring after = RingPlanner.next(before, members);

        assertSpread(after);
        assertThat(after.owners(0)).endsWith(mover.id());
        assertThat(moved(before, after)).isEqualTo(load(before, mover) + (64 - load(before, mover)));
    }

    @Test
    @Timeout(10)
    void plansTwoHundredNodesQuickly() {
        Fleet fleet = Fleet.random(3, 1);
        while (fleet.members().size() < 200) {
            fleet.join();
        }

        Ring ring = RingPlanner.first(1024, 3, fleet.members());
        fleet.leave();
        Ring next = RingPlanner.next(ring, fleet.members());

        assertFair(next);
    }

    @Test
    void aClusterWithoutMembersHasNoOwners() {
        Ring ring = RingPlanner.first(8, 3, List.of());

        assertThat(ring.owners(7)).isEmpty();
    }

    @Test
    void rejectsInvalidArguments() {
        List<Member> members = Fleet.equal(1, 3, 3).members();
        List<Member> twice = new ArrayList<>(members);
        twice.add(members.getFirst());

        assertThatThrownBy(() -> RingPlanner.first(1000, 3, members)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RingPlanner.first(-1, 3, members)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RingPlanner.first(1024, 0, members)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RingPlanner.first(8, 3, twice)).isInstanceOf(IllegalArgumentException.class);
    }

    /** Searches exhaustively for an equally spread and balanced ring that moves fewer replicas than the planned one. */
    private static final class Search {
        private final Ring before;
        private final Ring planned;
        private final List<List<NodeId>> choices = new ArrayList<>();
        private final List<List<NodeId>> chosen = new ArrayList<>();

        Search(Ring before, Ring planned) {
            this.before = before;
            this.planned = planned;
            List<Member> nodes = planned.members();
            List<Integer> shares = RingAssertions.evenDistribution(
                    planned.replicas(), RingAssertions.zoneSizes(nodes).values());
            for (int subset = 0; subset < 1 << nodes.size(); subset++) {
                int bits = subset;
                List<Member> owners = IntStream.range(0, nodes.size())
                        .filter(node -> (bits >>> node & 1) == 1)
                        .mapToObj(nodes::get)
                        .toList();
                if (RingAssertions.zoneSizes(owners).values().stream()
                        .sorted()
                        .toList()
                        .equals(shares)) {
                    choices.add(owners.stream().map(Member::id).toList());
                }
            }
        }

        Optional<Ring> betterRing() {
            return choose(moved(before, planned) - 1);
        }

        private Optional<Ring> choose(int movesLeft) {
            if (movesLeft < 0) {
                return Optional.empty();
            }
            int partition = chosen.size();
            if (partition == planned.partitions()) {
                Ring ring =
                        new Ring(planned.epoch(), planned.partitions(), planned.replicas(), planned.members(), chosen);
                return RingAssertions.improvingTransfers(ring).isEmpty() ? Optional.of(ring) : Optional.empty();
            }
            for (List<NodeId> owners : choices) {
                long moves = owners.stream()
                        .filter(owner -> !before.owners(partition).contains(owner))
                        .count();
                chosen.add(owners);
                Optional<Ring> found = choose(movesLeft - (int) moves);
                chosen.removeLast();
                if (found.isPresent()) {
                    return found;
                }
            }
            return Optional.empty();
        }
    }
}
