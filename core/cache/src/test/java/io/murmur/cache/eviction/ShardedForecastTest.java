package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Forecast of a node whose four shards hold 800 values together, within a budget of 1,000. */
class ShardedForecastTest {

    private static final int SHARDS = 4;
    private static final int HELD = 800;
    private static final CacheSettings CACHE =
            CacheSettings.named("cache").within(new CacheBudget(Long.MAX_VALUE, 1_000, CacheBudget.Eviction.LFU));

    private final Ring ring = Layouts.ring(1);
    private final BudgetShares shares = new BudgetShares();
    private final List<CacheBench> shards = IntStream.range(0, SHARDS)
            .mapToObj(shard -> new CacheBench(
                    ring,
                    settings -> QuorumSettings.of(Map.of("cache", CACHE), shard).withShards(SHARDS),
                    1,
                    0,
                    shares))
            .toList();

    private CacheBench shardOf(Key key) {
        return shards.get(ring.partitionOf(key.slot()) % SHARDS);
    }

    /** Keys that are read in turns are all found again when they fit into a budget, and none when they do not. Half the budget has room for 500. */
    @ParameterizedTest
    @CsvSource({"key-, 400, 400", "key-, 600, 0", "{tag}, 490, 490", "{tag}, 510, 0"})
    void theShardsTogetherHaveTheBudgetOnceHoweverTheKeysAreSpread(String prefix, int read, int hitsOfHalf) {
        List<Key> keys = IntStream.range(0, HELD)
                .mapToObj(number -> Key.of("cache", prefix + number))
                .toList();
        keys.forEach(key -> shardOf(key).storage.held.put(key, Bench.live(1, "value")));
        shards.forEach(shard -> shard.adopt(ring));
        // At its second look each shard knows what the others hold.
        for (int look = 0; look < 2; look++) {
            shards.forEach(shard -> shard.pass(Duration.ofMillis(1_100)));
        }

        for (int round = 0; round < 2; round++) {
            for (Key key : keys.subList(0, read)) {
                CacheBench shard = shardOf(key);
                shard.call(new ClientRequest.Get(1, 1, shard.inFiveSeconds(), key, Level.ONE));
            }
        }

        CacheUse ofNode = shards.stream()
                .flatMap(shard -> shard.cache.uses().values().stream())
                .reduce(CacheUse.NONE, CacheUse::plus);
        assertThat(ofNode.forecast()).isEqualTo(new CacheUse.Forecast(2L * read, hitsOfHalf, read));
    }
}
