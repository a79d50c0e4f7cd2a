package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Checks the properties of planned rings, independently of the planner's code. */
final class RingAssertions {

    private RingAssertions() {}

    static Map<String, List<Member>> regions(Ring ring) {
        Map<String, List<Member>> regions = new TreeMap<>();
        for (Member member : ring.members()) {
            regions.computeIfAbsent(member.region(), name -> new ArrayList<>()).add(member);
        }
        return regions;
    }

    /**
     * Counts, for each member, the partitions in which it is among the first {@code firstOwners} owners of its region.
     */
    static Map<NodeId, Integer> loads(Ring ring, int firstOwners) {
        Map<NodeId, Integer> loads = new TreeMap<>();
        ring.members().forEach(member -> loads.put(member.id(), 0));
        for (int partition = 0; partition < ring.partitions(); partition++) {
            ring.owners(partition, firstOwners).forEach(owner -> loads.merge(owner, 1, Integer::sum));
        }
        return loads;
    }

    static Map<NodeId, Integer> loads(Ring ring) {
        return loads(ring, ring.replicas());
    }

    static int load(Ring ring, Member member) {
        return Objects.requireNonNull(loads(ring).get(member.id()));
    }

    /** Counts the replicas that must be copied to get from one ring to the other. */
    static int moved(Ring from, Ring to) {
        int moved = 0;
        for (int partition = 0; partition < to.partitions(); partition++) {
            Set<NodeId> newcomers = new HashSet<>(to.owners(partition));
            newcomers.removeAll(from.owners(partition));
            moved += newcomers.size();
        }
        return moved;
    }

    /** Returns the sum of all load increases, which is a lower bound on the number of moved replicas. */
    static int gained(Ring from, Ring to) {
        Map<NodeId, Integer> before = loads(from);
        int gained = 0;
        for (Map.Entry<NodeId, Integer> after : loads(to).entrySet()) {
            gained += Math.max(0, after.getValue() - before.getOrDefault(after.getKey(), 0));
        }
        return gained;
    }

    /** Counts the replicas that must move to satisfy the new ring's zone constraints. */
    static int displaced(Ring from, Ring to) {
        int displaced = 0;
        for (Map.Entry<String, List<Member>> region : regions(to).entrySet()) {
            Map<String, Integer> sizes = zoneSizes(region.getValue());
            int maxShare = evenDistribution(to.replicas(), sizes.values()).getLast();
            int minShare = minPerZone(to, sizes);
            for (int partition = 0; partition < to.partitions(); partition++) {
                List<Member> stayed = from.owners(partition).stream()
                        .flatMap(id -> Optional.ofNullable(to.member(id)).stream())
                        .filter(member -> member.region().equals(region.getKey()))
                        .toList();
                Map<String, Integer> shares = zoneSizes(stayed);
                for (Map.Entry<String, Integer> zone : sizes.entrySet()) {
                    int share = count(shares, zone.getKey());
                    displaced += Math.max(0, share - maxShare);
                    displaced += Math.max(0, Math.min(minShare, zone.getValue()) - share);
                }
            }
        }
        return displaced;
    }

    /** Returns the minimum number of owners per partition in any zone that has enough nodes. */
    private static int minPerZone(Ring ring, Map<String, Integer> zoneSizes) {
        List<Integer> shares = evenDistribution(ring.replicas(), zoneSizes.values());
        int maxShare = shares.getLast();
        int dealtInCompleteRounds = zoneSizes.values().stream()
                .mapToInt(size -> Math.min(size, maxShare))
                .sum();
        int replicas = shares.stream().mapToInt(Integer::intValue).sum();
        return dealtInCompleteRounds == replicas ? maxShare : maxShare - 1;
    }

    /** Returns the most even distribution of replicas over zones of these sizes, in ascending order. */
    static List<Integer> evenDistribution(int replicas, Collection<Integer> zoneSizes) {
        int[] sizes = zoneSizes.stream().mapToInt(Integer::intValue).toArray();
        int[] shares = new int[sizes.length];
        int wanted = Math.min(replicas, IntStream.of(sizes).sum());
        for (int given = 0; given < wanted; given++) {
            int fewest = -1;
            for (int zone = 0; zone < sizes.length; zone++) {
                if (shares[zone] < sizes[zone] && (fewest < 0 || shares[zone] < shares[fewest])) {
                    fewest = zone;
                }
            }
            shares[fewest]++;
        }
        return IntStream.of(shares).filter(share -> share > 0).sorted().boxed().toList();
    }

    static Map<String, Integer> zoneSizes(Collection<Member> members) {
        Map<String, Integer> sizes = new TreeMap<>();
        members.forEach(member -> sizes.merge(member.zone(), 1, Integer::sum));
        return sizes;
    }

    static List<Member> owners(Ring ring, int partition, int firstOwners, String region) {
        return ring.owners(partition, firstOwners).stream()
                .map(id -> Objects.requireNonNull(ring.member(id)))
                .filter(member -> member.region().equals(region))
                .toList();
    }

    /** Asserts that every prefix of each owner list has distinct nodes in as many zones as possible. */
    static void assertSpread(Ring ring) {
        for (Map.Entry<String, List<Member>> region : regions(ring).entrySet()) {
            Collection<Integer> sizes = zoneSizes(region.getValue()).values();
            for (int firstOwners = 1; firstOwners <= ring.replicas(); firstOwners++) {
                List<Integer> expected = evenDistribution(firstOwners, sizes);
                for (int partition = 0; partition < ring.partitions(); partition++) {
                    List<Member> owners = owners(ring, partition, firstOwners, region.getKey());
                    assertThat(owners).doesNotHaveDuplicates();
                    assertThat(zoneSizes(owners).values().stream().sorted().toList())
                            .as("shares of the zones of %s in partition %d", region.getKey(), partition)
                            .isEqualTo(expected);
                }
            }
        }
        for (int partition = 0; partition < ring.partitions(); partition++) {
            assertThat(ring.owners(partition).stream().map(ring::regionOf))
                    .isSortedAccordingTo((a, b) -> Objects.requireNonNull(a).compareTo(Objects.requireNonNull(b)));
        }
    }

    /** Asserts that no transfer allowed by the zone constraints would improve the weighted balance. */
    static void assertFair(Ring ring) {
        assertThat(improvingTransfers(ring)).isEmpty();
    }

    /** Returns the partition transfers that would improve the ring's balance. */
    static List<String> improvingTransfers(Ring ring) {
        List<String> transfers = new ArrayList<>();
        Map<NodeId, Integer> loads = loads(ring);
        for (List<Member> members : regions(ring).values()) {
            Map<String, Integer> sizes = zoneSizes(members);
            Map<String, Integer> zoneLoads = new TreeMap<>();
            members.forEach(member -> zoneLoads.merge(member.zone(), count(loads, member.id()), Integer::sum));
            int maxShare = evenDistribution(ring.replicas(), sizes.values()).getLast();
            int minShare = minPerZone(ring, sizes);
            for (Member source : members) {
                boolean canGive = count(zoneLoads, source.zone())
                        > ring.partitions() * Math.min(minShare, count(sizes, source.zone()));
                for (Member target : members) {
                    boolean canTake = count(zoneLoads, target.zone())
                            < ring.partitions() * Math.min(maxShare, count(sizes, target.zone()));
                    boolean allowed = source.zone().equals(target.zone()) || (canGive && canTake);
                    if (allowed && !source.equals(target)) {
                        int given = count(loads, source.id());
                        int taken = count(loads, target.id());
                        if (given > 0
                                && taken < ring.partitions()
                                && (2L * given - 1) * target.weight() > (2L * taken + 1) * source.weight()) {
                            transfers.add(source + ", who owns " + given + ", to " + target + ", who owns " + taken);
                        }
                    }
                }
            }
        }
        return transfers;
    }

    private static <K> int count(Map<K, Integer> counts, K key) {
        return counts.getOrDefault(key, 0);
    }

    /** Asserts that each node is the first owner of a proportional share of its partitions, up to rounding. */
    static void assertFirstOwnersEven(Ring ring) {
        Map<NodeId, Integer> all = loads(ring);
        Map<NodeId, Integer> first = loads(ring, 1);
        regions(ring).forEach((region, members) -> {
            int replicas = Math.min(ring.replicas(), members.size());
            for (Member member : members) {
                int timesFirst = count(first, member.id());
                int owned = count(all, member.id());
                assertThat(Math.abs(timesFirst * replicas - owned))
                        .as("%d times first of %d: %s", timesFirst, owned, member)
                        .isLessThan(replicas);
            }
        });
    }
}
