package io.murmur.engine.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.size.Amount;
import io.murmur.engine.size.CacheSize;
import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ValueMetadata;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.CacheSizeLimit.Eviction;
import io.murmur.model.Cell;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses 1,000 values with timestamps 0 to 999. Values with odd timestamps expire, the newest first. */
class EvictionChoiceTest {

    /** A limit for 990 of the values, of which an eviction leaves 970. */
    private static final long MAX_BYTES = 99_000;

    private IntToLongFunction bytes = index -> 100;
    private IntToLongFunction timestamp = index -> index;
    private IntPredicate isUsed = index -> false;
    private int firstOnProbation = 700;
    private int evictionTombstones;
    private long maxBytes = MAX_BYTES;
    private long wallMillis;

    private EvictionChoice choice(Eviction policy) {
        List<SampledValue> sample = IntStream.range(0, 1000)
                .mapToObj(i -> new SampledValue(
                        null,
                        new ValueMetadata(
                                i,
                                i,
                                KeyKind.ENTRY,
                                new Version(timestamp.applyAsLong(i), NodeId.GREATEST),
                                bytes.applyAsLong(i),
                                i % 2 == 0 ? Cell.NEVER : 90_000 - i,
                                false),
                        1,
                        isUsed.test(i),
                        i >= firstOnProbation))
                .toList();
        CacheSize size =
                new CacheSize(sample, Amount.of(sample, sampled -> true), Amount.ZERO, evictionTombstones, 0, false, 0);
        return new EvictionChoice(
                policy,
                size,
                LimitUsage.of(
                        size,
                        new CacheSizeLimit(maxBytes, Long.MAX_VALUE, policy),
                        NodeUsage.of(List.of(size), Long.MAX_VALUE)),
                wallMillis);
    }

    private List<Integer> victims(Eviction policy) {
        return choice(policy).victims().sample().stream()
                .map(sampled -> sampled.value().slot())
                .toList();
    }

    private boolean allowsRangeTombstone(Eviction policy) {
        return choice(policy).allowsRangeTombstone(choice(policy).victims());
    }

    @Test
    void evictsUnreadValuesBeforeOlderReadValues() {
        assertThat(victims(Eviction.LFU)).startsWith(700).endsWith(729).hasSize(30);
        assertThat(allowsRangeTombstone(Eviction.LFU)).isFalse();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "short small queue, 910, 0, 99000",
        "no reads, 5, 0, 99000",
        "many eviction tombstones, 700, 2001, 99000",
        "far over the limit, 700, 0, 90000"
    })
    void s3FifoEvictsByAge(String reason, int first, int tombstones, long limit) {
        firstOnProbation = first;
        evictionTombstones = tombstones;
        maxBytes = limit;
        assertThat(victims(Eviction.LFU)).as(reason).startsWith(0).isEqualTo(victims(Eviction.LRU));
        assertThat(allowsRangeTombstone(Eviction.LFU)).isTrue();
    }

    @Test
    void selectsMoreVictimsForUsedOnesButLeavesNinetyPercent() {
        isUsed = index -> index < 20;
        assertThat(victims(Eviction.LRU)).hasSize(50);
        isUsed = index -> true;
        assertThat(victims(Eviction.LRU)).hasSizeBetween(108, 109);
    }

    @Test
    void sparesLargeValueOnceTheCacheIsWithinItsLimit() {
        bytes = index -> index == 15 ? 30_100 : 100;
        maxBytes += 30_000;
        assertThat(victims(Eviction.LRU)).endsWith(14);
    }

    @Test
    void evictsIndividuallyIfManyValuesShareTheCutoffsTimestamp() {
        timestamp = index -> index / 500;
        assertThat(victims(Eviction.LRU)).hasSize(30);
        assertThat(allowsRangeTombstone(Eviction.LRU)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"VOLATILE_LFU", "VOLATILE_LRU", "VOLATILE_RANDOM", "TTL", "WRITTEN"})
    void volatilePolicyEvictsOnlyValuesWithTtl(Eviction policy) {
        assertThat(victims(policy)).hasSize(30).allMatch(index -> index % 2 == 1);
        assertThat(allowsRangeTombstone(policy)).isFalse();
    }

    @Test
    void ttlPolicyEvictsEarliestExpiryFirst() {
        assertThat(victims(Eviction.TTL)).startsWith(999, 997).endsWith(941);
        assertThat(victims(Eviction.NONE)).isEmpty();
    }

    @Test
    void evictsNearlyExpiredValuesLast() {
        wallMillis = 79_100;
        assertThat(victims(Eviction.TTL)).startsWith(899).doesNotContain(999);
    }

    @Test
    void nodeLimitConstrainsOnlyTheLargestCaches() {
        List<CacheSize> caches = Stream.of(110, 700, 510)
                .map(total -> new CacheSize(List.of(), new Amount(2, total), new Amount(1, 10), 0, 0, false, 0))
                .toList();

        assertThat(NodeUsage.of(caches, 1_030).maxEvictableBytes()).isEqualTo(450);
        assertThat(NodeUsage.of(caches, 1_230).maxEvictableBytes()).isEqualTo(600);
        assertThat(NodeUsage.of(caches, 30).isFull()).isTrue();
    }
}
