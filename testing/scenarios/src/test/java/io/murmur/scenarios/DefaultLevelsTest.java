package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that no request undoes an acknowledged change in three simulated regions, unless a user has chosen that. */
@Tag("slow")
class DefaultLevelsTest {

    private static final CacheSettings CACHE = CacheSettings.named("sessions");
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    /** Each operation gets a key that is overwritten and one that is deleted. */
    private static final List<AtomicOperation> LATER_OPERATIONS = List.of(
            new AtomicOperation.Expire(HOUR_MILLIS),
            new AtomicOperation.GetAndTouch(HOUR_MILLIS),
            new AtomicOperation.CompareAndRemove(text("old")),
            new AtomicOperation.CompareAndSet(text("old"), text("stale"), ClientRequest.TTL_NONE),
            new AtomicOperation.CompareAndSet(text("other"), text("stale"), ClientRequest.TTL_NONE));

    @Test
    void noCommandUndoesAnAcknowledgedChange() {
        assertThat(undoneChanges(CACHE, Mutant.NONE)).isEmpty();
        assertThat(undoneChanges(CACHE, RegionMutants.WRITE_REGIONALLY_BY_DEFAULT))
                .isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({"LOCAL_QUORUM,", "ONE,", "SERIAL,", ",EACH_QUORUM", ",SERIAL"})
    void choosingOneSafeLevelKeepsTheGuarantee(Consistency.@Nullable Named read, Consistency.@Nullable Named write) {
        assertThat(undoneChanges(CACHE.withLevels(read, write), Mutant.NONE)).isEmpty();
    }

    /**
     * Changes keys through the first region while none, one or both of the others are cut off. Then uses the keys in the
     * last region while the first is cut off. Returns the acknowledged changes that are missing in the end.
     */
    private static List<String> undoneChanges(CacheSettings cache, Mutant mutant) {
        Cluster cluster = new Cluster(cache, mutant);
        int keysPerRound = 2 * LATER_OPERATIONS.size();
        List<Key> keys = keys("key", 3 * keysPerRound);
        keys.forEach(key -> assertThat(cluster.put(0, key, "old", null)).isTrue());
        List<Integer> acknowledged = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            cluster.cutBefore(3 - round);
            for (int index = round * keysPerRound; index < (round + 1) * keysPerRound; index++) {
                Key key = keys.get(index);
                if (index % 2 == 0 ? cluster.put(0, key, "new", null) : cluster.delete(0, key, null)) {
                    acknowledged.add(index);
                }
            }
        }
        assertThat(acknowledged).hasSizeGreaterThanOrEqualTo(keysPerRound);
        for (int index = 0; index < keys.size(); index++) {
            Key key = keys.get(index);
            AtomicOperation operation = LATER_OPERATIONS.get(index / 2 % LATER_OPERATIONS.size());
            cluster.get(2, key, null);
            assertThat(cluster.attempt(
                            2,
                            deadline -> new ClientRequest.AtomicUpdate(
                                    0, 0, deadline, key, operation, false, null, List.of(), Consistency.SERIAL)))
                    .isInstanceOf(ClientReply.Changed.class);
        }
        cluster.heal();
        return acknowledged.stream()
                .filter(index -> !cluster.get(1, keys.get(index), Consistency.ALL)
                        .equals(index % 2 == 0 ? Optional.of("new") : Optional.empty()))
                .map(index -> "key" + index)
                .toList();
    }

    @Test
    void cutOffRegionEvictsOnlyIfTheCacheHasRegionalWrites() {
        assertThat(valuesAfterRemoteEviction(CACHE)).hasSize(20).containsOnly(Optional.of("new"));
        assertThat(valuesAfterRemoteEviction(CACHE.withLevels(null, Consistency.LOCAL_QUORUM)))
                .contains(Optional.empty());
    }

    /** Overwrites keys in two regions, and then fills the cache in the third, which still has the old values. */
    private static List<Optional<String>> valuesAfterRemoteEviction(CacheSettings cache) {
        CacheSizeLimit limit = new CacheSizeLimit(Long.MAX_VALUE, 100, CacheSizeLimit.Eviction.LRU);
        Cluster cluster = new Cluster(withSizeLimit(cache, limit), Mutant.NONE);
        List<Key> keys = keys("key", 20);
        keys.forEach(key -> cluster.put(0, key, "old", Consistency.ALL));
        cluster.cutBefore(2);
        keys.forEach(key ->
                assertThat(cluster.put(0, key, "new", Consistency.QUORUM)).isTrue());
        List<Key> filler = keys("filler", 150);
        filler.forEach(key -> cluster.put(2, key, "filler", Consistency.LOCAL_QUORUM));
        cluster.run(10);
        filler.forEach(key -> cluster.delete(2, key, Consistency.LOCAL_QUORUM));
        cluster.heal();
        return keys.stream().map(key -> cluster.get(0, key, Consistency.ALL)).toList();
    }

    private static List<Key> keys(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> Key.of(CACHE.name(), prefix + index))
                .toList();
    }

    private static TypedValue text(String value) {
        return TypedValue.string(value.getBytes(UTF_8));
    }

    /** Three regions of three nodes. Requests name the region of their coordinator. */
    private static final class Cluster {
        private final PagedCluster cluster;
        private final List<NodeId> nodes;
        private List<Runnable> cuts = List.of();

        Cluster(CacheSettings cache, Mutant mutant) {
            cluster = new PagedCluster(1, mutant, 3, cache, false, SimulationProfile.BULK);
            nodes = cluster.world().nodes();
        }

        /** Cuts the regions below an index off from the others, and ends the previous cut. */
        void cutBefore(int region) {
            Set<NodeId> first = new LinkedHashSet<>(nodes.subList(0, 3 * region));
            Set<NodeId> rest = new LinkedHashSet<>(nodes.subList(3 * region, nodes.size()));
            cuts.forEach(Runnable::run);
            cuts = List.of(cluster.world().cut(first, rest), cluster.world().cut(rest, first));
            run(10);
        }

        void heal() {
            cluster.world().heal();
            run(30);
            assertThat(cluster.world().violations()).isEmpty();
        }

        void run(int seconds) {
            cluster.run(seconds);
        }

        boolean put(int region, Key key, String value, @Nullable Consistency level) {
            return attempt(region, due -> new ClientRequest.Put(0, 0, due, key, text(value), HOUR_MILLIS, level))
                    instanceof ClientReply.Written;
        }

        boolean delete(int region, Key key, @Nullable Consistency level) {
            return attempt(region, deadline -> new ClientRequest.Delete(0, 0, deadline, key, level))
                    instanceof ClientReply.Written;
        }

        Optional<String> get(int region, Key key, @Nullable Consistency level) {
            ClientReply.Result result = attempt(region, deadline -> new ClientRequest.Get(0, 0, deadline, key, level));
            assertThat(result).isInstanceOf(ClientReply.Value.class);
            Cell.Live cell = ((ClientReply.Value) result).cell();
            return Optional.ofNullable(cell).map(live -> new String(live.bytes(), UTF_8));
        }

        ClientReply.Result attempt(int region, LongFunction<ClientRequest> request) {
            ClientReply reply = cluster.inProcess(nodes.get(3 * region), (process, callback) -> {
                long now = process.monotonicNanos();
                process.engine().call(request.apply(now + TIMEOUT.toNanos()), now, Runnable::run, callback);
            });
            return ((ClientReply.One) reply).result();
        }
    }
}
