package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Test rings. Nodes a, b and c are in separate zones and own every partition. Node d (in c's zone) joins, and node e
 * (in a fourth zone) leaves.
 */
final class Rings {

    static final NodeId A = new NodeId(0xA, 1);
    static final NodeId B = new NodeId(0xB, 1);
    static final NodeId C = new NodeId(0xC, 1);
    static final NodeId D = new NodeId(0xD, 1);
    static final NodeId E = new NodeId(0xE, 1);
    static final List<NodeId> ALL = List.of(A, B, C, D, E);

    private static final int PARTITIONS = 1024;

    static final Ring THREE =
            RingPlanner.first(PARTITIONS, 3, List.of(member(A, "zone-1"), member(B, "zone-2"), member(C, "zone-3")));

    static final Ring FOUR = RingPlanner.first(
            PARTITIONS, 3, List.of(member(A, "zone-1"), member(B, "zone-2"), member(C, "zone-3"), member(E, "zone-4")));

    static final Ring D_JOINS = start(THREE, new RingChange.Join(member(D, "zone-3")));
    static final Ring D_REPLACES_C = start(THREE, new RingChange.Replace(C, member(D, "zone-3")));
    static final Ring C_LEAVES = start(THREE, new RingChange.Leave(C));
    static final Ring E_LEAVES = start(FOUR, new RingChange.Leave(E));
    static final Ring E_IS_REMOVED = start(FOUR, new RingChange.Remove(E));

    private static final int TAGS_PER_PARTITION = 40;

    /** The hash tags of each partition. */
    private static final Map<Integer, List<String>> TAGS = IntStream.range(0, 2 * TAGS_PER_PARTITION * PARTITIONS)
            .mapToObj(i -> "t" + i)
            .collect(Collectors.groupingBy(
                    tag -> THREE.partitionOf(Key.of("cache", tag).slot())));

    private Rings() {}

    static Member member(NodeId id, String zone) {
        return new Member(id, name(id), "localhost", 7000, "region", zone, 1);
    }

    static String name(NodeId id) {
        return String.valueOf((char) ('a' + id.high() - 0xA));
    }

    static Ring start(Ring ring, RingChange change) {
        try {
            return RingSteps.start(ring, change);
        } catch (RingSteps.Refused e) {
            throw new AssertionError(e);
        }
    }

    /** Returns one of the partitions that the node must fetch, selected by {@code choice}. */
    static int partition(Ring ring, NodeId node, int choice) {
        List<Integer> all = RingSteps.partitionsToCatchUp(ring, node);
        return all.get(Math.floorMod(choice, all.size()));
    }

    /** Returns the test key with the given number in a partition. */
    static Key key(int partition, int number) {
        String tag = Objects.requireNonNull(TAGS.get(partition)).get(number % TAGS_PER_PARTITION);
        return Key.of(number % 5 == 0 ? "other" : "cache", "{" + tag + "}" + number);
    }
}
