package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.redis.backend.RedisTopology;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SentinelMasterSelectorTest {

    private static final long FOUNDED = 1_000_000;
    private static final long LONG_AFTER = FOUNDED + 100_000;
    private static final List<String> CLIENTS = IntStream.range(0, 3000)
            .mapToObj(i -> "10.0." + i / 250 + "." + i % 250)
            .toList();

    private static final Member A = member(1, "r1", "z1", 1);
    private static final Member B = member(2, "r1", "z2", 1);
    private static final Member C = member(3, "r1", "z3", 2);
    private static final Member FAR = member(4, "r2", "z4", 1);

    private final Map<Member, Long> started = new LinkedHashMap<>();

    SentinelMasterSelectorTest() {
        List.of(A, B, C, FAR).forEach(member -> started.put(member, FOUNDED));
    }

    private static Member member(long id, String region, String zone, int weight) {
        return new Member(new NodeId(0, id), "n" + id, "10.1.0." + id, 7101, region, zone, weight);
    }

    /** Returns the topology as seen by {@code self}. */
    private RedisTopology seenBy(Member self, Member... dead) {
        Ring ring = RingPlanner.first(16, 3, started.keySet());
        Map<NodeId, RedisTopology.NodeEndpoint> nodeStates = new LinkedHashMap<>();
        started.forEach((member, since) -> nodeStates.put(
                member.id(),
                new RedisTopology.NodeEndpoint(member, 6379, !List.of(dead).contains(member), since)));
        return new RedisTopology(self.id(), ring, nodeStates);
    }

    private static Member choose(RedisTopology topology, String name, String client, long seconds) {
        return Objects.requireNonNull(SentinelMasterSelector.of(topology, name, client, seconds * 1000))
                .member();
    }

    private static Map<String, Member> all(RedisTopology topology, String name, long seconds) {
        Map<String, Member> chosen = new HashMap<>();
        CLIENTS.forEach(client -> chosen.put(client, choose(topology, name, client, seconds)));
        return chosen;
    }

    private static long count(Map<String, Member> chosen, Member member) {
        return chosen.values().stream().filter(member::equals).count();
    }

    @Test
    void nodesAgreeAndSpreadClientsByWeight() {
        Map<String, Member> chosen = all(seenBy(A), "mymaster", LONG_AFTER);

        assertThat(all(seenBy(B), "mymaster", LONG_AFTER)).isEqualTo(chosen);
        assertThat(count(chosen, A)).isBetween(650L, 850L);
        assertThat(count(chosen, B)).isBetween(650L, 850L);
        assertThat(count(chosen, C)).isBetween(1400L, 1600L);
    }

    @Test
    void onlyTheClientsOfADeadNodeMove() {
        Map<String, Member> before = all(seenBy(A), "mymaster", LONG_AFTER);
        Map<String, Member> after = all(seenBy(A, B), "mymaster", LONG_AFTER);

        assertThat(after).doesNotContainValue(B);
        before.forEach((client, master) -> {
            if (!master.equals(B)) {
                assertThat(after).containsEntry(client, master);
            }
        });
    }

    @Test
    void restartedNodeRegainsClientsGradually() {
        long restartSeconds = LONG_AFTER;
        long fullShare = count(all(seenBy(A), "mymaster", restartSeconds), B);
        started.put(B, restartSeconds);

        assertThat(count(all(seenBy(A), "mymaster", restartSeconds), B)).isLessThan(fullShare / 10);
        assertThat(count(all(seenBy(A), "mymaster", restartSeconds + 30), B))
                .isBetween(fullShare / 3, 2 * fullShare / 3);
        assertThat(count(all(seenBy(A), "mymaster", restartSeconds + 60), B)).isEqualTo(fullShare);
    }

    @Test
    void masterNameSelectsZoneOrRegion() {
        assertThat(all(seenBy(A), "z2", LONG_AFTER).values()).containsOnly(B);
        assertThat(all(seenBy(A), "r2", LONG_AFTER).values()).containsOnly(FAR);
        assertThat(all(seenBy(A, B), "z2", LONG_AFTER).values()).contains(A, C).doesNotContain(FAR);
    }

    @Test
    void fallsBackToOtherRegionsThenToNoMaster() {
        assertThat(all(seenBy(A, A, B, C), "mymaster", LONG_AFTER).values()).containsOnly(FAR);
        assertThat(SentinelMasterSelector.of(seenBy(A, A, B, C, FAR), "mymaster", "10.0.0.1", LONG_AFTER * 1000))
                .isNull();
    }
}
