package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Verifies that frequently read keys survive while eviction lags behind a stream of new keys that are never read.
 *
 * <p>New keys fill a fifth of the size limit per second, and each hot key is read five times per second.
 */
@Tag("slow")
class HotKeysTest {
    private static final String CACHE = "cache";
    private static final int MAX_ENTRIES = 250;
    private static final int HOT_KEYS = 10;
    private static final Duration TICK = Duration.ofMillis(20);

    enum Fault {
        /** All event loops and disks are slow. */
        SLOW_MACHINES,
        /** One node after another pauses. */
        STALLS,
        /** New keys arrive four times as fast, which keeps the cache far above its limit. */
        BURST,
        /** A node that does not coordinate the reads is cut off and then catches up. */
        CUT
    }

    @ParameterizedTest
    @CsvSource({
        "SLOW_MACHINES, LRU, 3, 2",
        "STALLS, LFU, 3, 1",
        "STALLS, LFU, 3, 36",
        "BURST, LFU, 5, 1",
        "CUT, LFU, 3, 1"
    })
    @Tag("soak")
    void hotKeysSurviveEviction(Fault fault, CacheSizeLimit.Eviction eviction, int nodes, long seed) {
        Cluster cluster = new Cluster(seed, eviction, nodes, Mutant.NONE);

        cluster.run(fault);

        assertThat(cluster.survivors()).isEqualTo(HOT_KEYS);
        assertThat(cluster.entries()).isBetween(MAX_ENTRIES / 2L, (long) MAX_ENTRIES);
    }

    @Test
    void mutantEvictsHotKeys() {
        Cluster cluster = new Cluster(1, CacheSizeLimit.Eviction.LRU, 3, EvictionMutants.SKIP_RENEWALS_WHEN_BEHIND);

        cluster.run(Fault.BURST);

        assertThat(cluster.survivors()).isLessThan(HOT_KEYS);
    }

    private static final class Cluster {
        private final Map<Long, ClientReply.Result> results = new HashMap<>();
        private final List<NodeId> nodes;
        private final World world;
        private final ClientEnvironment client;
        private long lastId;

        Cluster(long seed, CacheSizeLimit.Eviction eviction, int size, Mutant mutant) {
            CacheSettings cache = withSizeLimit(
                    CacheSettings.named(CACHE), new CacheSizeLimit(Long.MAX_VALUE, MAX_ENTRIES, eviction));
            List<Member> members = IntStream.rangeClosed(1, size)
                    .mapToObj(n -> new Member(new NodeId(n, n), "n" + n, "host", 7000, "region", "zone", 1))
                    .toList();
            nodes = members.stream().map(Member::id).toList();
            world = new World(
                    seed,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(node, mutant, SimulationProfile.HINTS_ALONE, null, Map.of(CACHE, cache)),
                    Transcript.NONE);
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, members));
            client = world.addClient(new NodeId(9, 9), "client", (from, message) -> {
                if (message instanceof ClientReply.One reply) {
                    results.put(reply.id(), reply.result());
                }
            });
            world.startAll();
            world.run(Duration.ofSeconds(1));
            IntStream.range(0, HOT_KEYS).forEach(key -> put("hot" + key));
        }

        void run(Fault fault) {
            load(6, 1);
            switch (fault) {
                case SLOW_MACHINES -> {
                    for (NodeId node : nodes) {
                        world.slowDown(node, 50);
                        world.slowDisk(node, 100);
                    }
                    load(14, 1);
                }
                case STALLS -> {
                    for (NodeId node : nodes.subList(0, 3)) {
                        world.stall(node, Duration.ofSeconds(4));
                        load(5, 1);
                    }
                }
                case BURST -> load(8, 4);
                case CUT -> {
                    Set<NodeId> others = Set.copyOf(nodes.subList(0, nodes.size() - 1));
                    world.cut(Set.of(nodes.getLast()), others);
                    world.cut(others, Set.of(nodes.getLast()));
                    load(6, 1);
                }
            }
            world.heal();
            load(5, 1);
            load(8, 0);
            assertThat(world.violations()).isEmpty();
        }

        private void load(int seconds, int writesPerTick) {
            for (int tick = 0; tick < Duration.ofSeconds(seconds).dividedBy(TICK); tick++) {
                for (int write = 0; write < writesPerTick; write++) {
                    put("cold" + lastId);
                }
                get("hot" + tick % HOT_KEYS);
                world.run(TICK);
            }
        }

        /** Returns how many hot keys still have a value. */
        long survivors() {
            List<Long> reads = IntStream.range(0, HOT_KEYS)
                    .mapToObj(key -> get("hot" + key))
                    .toList();
            world.run(Duration.ofSeconds(1));
            return reads.stream()
                    .filter(id -> results.get(id) instanceof ClientReply.Value value && value.cell() != null)
                    .count();
        }

        /** Returns the number of entries on the first node. */
        long entries() {
            List<Long> counts = new ArrayList<>();
            world.runInProcess(nodes.getFirst(), process -> process.count(CACHE, counts::add));
            world.runUntil(() -> !counts.isEmpty(), Duration.ofSeconds(10));
            return counts.getFirst();
        }

        private void put(String key) {
            send(new ClientRequest.Put(
                    ++lastId,
                    1,
                    deadline(),
                    Key.of(CACHE, key),
                    TypedValue.string(new byte[1]),
                    ClientRequest.TTL_NONE,
                    Consistency.QUORUM));
        }

        private long get(String key) {
            send(new ClientRequest.Get(++lastId, 1, deadline(), Key.of(CACHE, key), Consistency.QUORUM));
            return lastId;
        }

        private void send(ClientRequest request) {
            client.network().send(nodes.getFirst(), request);
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(20).toNanos();
        }
    }
}
