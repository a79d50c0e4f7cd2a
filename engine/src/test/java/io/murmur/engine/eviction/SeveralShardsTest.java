package io.murmur.engine.eviction;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.CacheBench;
import io.murmur.engine.size.NodeSizes;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a node with four shards, 800 values and a limit of 1,000 entries. */
class SeveralShardsTest {

    private static final int SHARDS = 4;
    private static final int STORED_VALUES = 800;
    private static final CacheSettings CACHE = withSizeLimit(
            CacheSettings.named("cache"), new CacheSizeLimit(Long.MAX_VALUE, 1_000, CacheSizeLimit.Eviction.LFU));

    private final Ring ring = Layouts.ring(1);
    private final NodeSizes sizes = new NodeSizes();
    private final List<CacheBench> shards = IntStream.range(0, SHARDS)
            .mapToObj(shard -> new CacheBench(
                    ring,
                    settings ->
                            QuorumSettings.of(Caches.of(Map.of("cache", CACHE)), shard, SHARDS, settings.minPurgeAge()),
                    1,
                    0,
                    sizes))
            .toList();

    private CacheBench shardOf(Key key) {
        return shards.get(ring.partitionOf(key.slot()) % SHARDS);
    }

    /**
     * Keys read in a cycle all hit if they fit within the limit, and all miss otherwise. Half the limit is 500 entries.
     */
    @ParameterizedTest
    @CsvSource({"key-, 400, 400", "key-, 600, 0", "{tag}, 490, 490", "{tag}, 510, 0"})
    void shardsShareOneLimitForAnyKeyDistribution(String prefix, int read, int hitsOfHalf) {
        List<Key> keys = IntStream.range(0, STORED_VALUES)
                .mapToObj(number -> Key.of("cache", prefix + number))
                .toList();
        keys.forEach(key -> shardOf(key).storage.held.put(key, ShardTestBench.live(1, "value")));
        shards.forEach(shard -> shard.adopt(ring));
        // By its second check, each shard knows the usage of the others.
        for (int check = 0; check < 2; check++) {
            shards.forEach(shard -> shard.advance(Duration.ofMillis(1_100)));
        }

        for (int round = 0; round < 2; round++) {
            for (Key key : keys.subList(0, read)) {
                CacheBench shard = shardOf(key);
                shard.submit(new ClientRequest.Get(1, 1, shard.inFiveSeconds(), key, Consistency.ONE));
            }
        }

        CacheUsage total = shards.stream()
                .flatMap(shard -> shard.cache.usageByCache().values().stream())
                .reduce(CacheUsage.NONE, CacheUsage::plus);
        assertThat(total.forecast()).isEqualTo(new CacheUsage.Forecast(2L * read, hitsOfHalf, read));
    }

    @Test
    void doesNotCountDeletedValueTogetherWithItsReplacementOnAnotherShard() {
        IntFunction<List<Key>> keysOfShard = shard -> IntStream.range(0, STORED_VALUES)
                .mapToObj(number -> Key.inSlot("cache", KeyKind.ENTRY, ring.firstSlot(shard), "key-" + number))
                .toList();
        CacheBench first = shards.get(0);
        CacheBench second = shards.get(1);
        keysOfShard.apply(0).forEach(key -> first.storage.merge(key, ShardTestBench.live(5_000, "value")));
        shards.forEach(shard -> shard.adopt(ring));
        shards.forEach(shard -> shard.advance(Duration.ofMillis(500)));

        keysOfShard
                .apply(0)
                .forEach(key -> first.storage.merge(
                        key, new Cell.Tombstone(ShardTestBench.version(6_000, ShardTestBench.SELF))));
        keysOfShard.apply(1).forEach(key -> second.storage.merge(key, ShardTestBench.live(1, "value")));
        second.advance(Duration.ofMillis(500));

        assertThat(second.storage.writes).isZero();
    }
}
