package io.murmur.model.sketch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Limits;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TopKeysTest {

    private final TopKeys keys = new TopKeys();

    private void add(String key, long amount) {
        keys.add("cache", key.getBytes(UTF_8), amount, false);
    }

    private List<String> top(int limit) {
        return keys.highestFirst()
                .limit(limit)
                .map(sum -> new String(sum.key(), UTF_8))
                .toList();
    }

    @Test
    void fewKeysAreCountedExactly() {
        add("a", 3);
        add("b", 5);
        keys.add("cache", "a".getBytes(UTF_8), 4, true);
        keys.add("other", "a".getBytes(UTF_8), 1, true);
        add("nothing", 0);

        assertThat(keys.highestFirst()
                        .map(it -> it.cache() + "/" + new String(it.key(), UTF_8) + " " + it.sum() + " " + it.writes()))
                .containsExactly("cache/a 7 4", "cache/b 5 0", "other/a 1 1");
    }

    @Test
    void findsKeysThatBecomeHotAmongManyOthers() {
        Random random = new Random(1);
        for (int i = 0; i < 400_000; i++) {
            add("key-" + random.nextInt(1_000_000), 1);
            if (i % 100 == 0) {
                add("hot", 2);
            } else if (i % 100 == 1 && i > 200_000) {
                add("late", 1);
            }
        }

        assertThat(top(2)).containsExactly("hot", "late");
        assertThat(keys.sum("cache", "hot".getBytes(UTF_8))).isEqualTo(8000);
        assertThat(keys.sum("cache", "late".getBytes(UTF_8))).isBetween(1600L, 2000L);
        assertThat(keys.highestFirst()).hasSizeLessThanOrEqualTo(TopKeys.MAX_KEYS);
    }

    private static byte[] longestKey(int number) {
        return ByteBuffer.allocate(Limits.KEY_CEILING_BYTES)
                .putInt(Limits.KEY_CEILING_BYTES - 4, number)
                .array();
    }

    @Test
    void storesOnlyTheHottestLongKeys() {
        add("short", 1);
        for (int i = 0; i < 300; i++) {
            keys.add("cache", longestKey(i % 100), 1, false);
            keys.add("cache", longestKey(-1), i < 250 ? 0 : 1, false);
            assertThat(keys.highestFirst().mapToInt(sum -> sum.key().length).sum())
                    .isLessThanOrEqualTo(TopKeys.MAX_LONG_KEYS_BYTES + TopKeys.MAX_SHORT_KEY_BYTES);
        }
        keys.add("cache", new byte[Limits.KEY_CEILING_BYTES + 1], 1000, false);

        List<TopKeys.Sum> sums = keys.highestFirst().toList();
        assertThat(sums.getFirst().key()).isEqualTo(longestKey(-1));
        assertThat(sums.getFirst().sum()).isEqualTo(50);
        assertThat(sums.getLast().key()).asString(UTF_8).isEqualTo("short");
    }
}
