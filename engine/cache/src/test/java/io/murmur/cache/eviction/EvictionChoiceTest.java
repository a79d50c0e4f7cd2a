package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.model.CacheSizeLimit.Eviction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Uses 1,000 values with timestamps 0 to 999. Values with odd timestamps expire, the newest first. */
class EvictionChoiceTest {

    private static final List<Value> VALUES = IntStream.range(0, 1000)
            .mapToObj(i -> new Value(Key.of("cache", "key-" + i), i, 100, i % 2 == 0 ? Cell.NEVER : 90_000 - i, false))
            .toList();

    /** At this usage the excess is slightly more than 45 values. */
    private static final double USED = 0.995;

    private static EvictionChoice choice(Eviction eviction, int evictionTombstones, int firstOnProbation) {
        return EvictionChoice.of(
                eviction,
                new EvictionChoice.Sample(VALUES, evictionTombstones, true, 0, Value::bytes),
                USED,
                value -> value.timestamp() >= firstOnProbation);
    }

    @Test
    void evictsUnreadValuesBeforeOlderReadValues() {
        assertThat(choice(Eviction.LFU, 0, 700)).isEqualTo(new EvictionChoice(VALUES.subList(700, 746), 0));
    }

    @Test
    void keepsSmallQueueAtTenPercentAndEvictsRestByAge() {
        EvictionChoice choice = choice(Eviction.LFU, 0, 890);

        assertThat(choice.singles()).isEqualTo(VALUES.subList(890, 900));
        assertThat(choice.shareByAge()).isBetween(0.035, 0.036);
    }

    @Test
    void evictsOnlyByAgeWithoutReadsOrWithManyEvictionTombstones() {
        EvictionChoice byAge = choice(Eviction.LRU, 0, 700);

        assertThat(byAge.singles()).isEmpty();
        assertThat(byAge.shareByAge()).isBetween(0.045, 0.046);
        assertThat(choice(Eviction.LFU, 0, 5)).isEqualTo(byAge);
        assertThat(choice(Eviction.LFU, 2001, 700)).isEqualTo(byAge);
    }

    @Test
    void evictsByAgeWhenSampleIsInsufficient() {
        EvictionChoice.Sample part = new EvictionChoice.Sample(VALUES, 0, false, 0, Value::bytes);

        assertThat(EvictionChoice.of(Eviction.LFU, part, 1.1, value -> value.timestamp() >= 500)
                        .shareByAge())
                .isBetween(0.13, 0.14);
    }

    @Test
    void ttlPolicyEvictsEarliestExpiryFirst() {
        List<Value> soonest =
                IntStream.range(0, 46).mapToObj(i -> VALUES.get(999 - 2 * i)).toList();

        assertThat(choice(Eviction.TTL, 0, 0)).isEqualTo(new EvictionChoice(soonest, 0));
        assertThat(choice(Eviction.NONE, 0, 0)).isEqualTo(new EvictionChoice(List.of(), 0));
    }

    @Test
    void evictsNearlyExpiredValuesLast() {
        EvictionChoice.Sample later = new EvictionChoice.Sample(VALUES, 0, true, 79_100, Value::bytes);

        assertThat(EvictionChoice.of(Eviction.TTL, later, USED, value -> true).singles())
                .startsWith(VALUES.get(899))
                .doesNotContain(VALUES.get(999));
    }
}
