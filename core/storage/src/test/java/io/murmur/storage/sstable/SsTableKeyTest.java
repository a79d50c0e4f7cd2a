package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SsTableKeyTest {

    private final Random random = new Random(1);

    /** Returns a short random key. Cache names share prefixes, so that keys differ only slightly. */
    private Key anyKey() {
        String cache = List.of("a", "ab", "a-", "b", "a0").get(random.nextInt(5));
        byte[] bytes = new byte[random.nextInt(4)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] =
                    (byte) List.of(0, 1, 127, 128, 255).get(random.nextInt(5)).intValue();
        }
        return new Key(cache, bytes);
    }

    @Test
    void roundTripsKey() {
        SsTableKey.Decoder decoder = new SsTableKey.Decoder();
        for (int i = 0; i < 1_000; i++) {
            Key key = anyKey();
            byte[] encoded = SsTableKey.of(key);
            assertThat(decoder.keyOf(encoded, 0, encoded.length)).isEqualTo(key);
        }
    }

    @Test
    void keysFromDifferentDecodersShareCacheName() {
        byte[] encoded = SsTableKey.of(anyKey());
        assertThat(new SsTableKey.Decoder().keyOf(encoded, 0, encoded.length).cache())
                .isSameAs(new SsTableKey.Decoder()
                        .keyOf(encoded, 0, encoded.length)
                        .cache());
    }

    @Test
    void encodingPreservesKeyOrder() {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            keys.add(anyKey());
        }
        for (Key a : keys) {
            for (Key b : keys) {
                int inTable = Arrays.compareUnsigned(SsTableKey.of(a), SsTableKey.of(b));
                assertThat(Integer.signum(inTable)).isEqualTo(Integer.signum(a.compareTo(b)));
            }
        }
    }

    @Test
    void slotStartSortsBetweenAdjacentSlots() {
        for (int i = 0; i < 1_000; i++) {
            Key key = anyKey();
            assertThat(Arrays.compareUnsigned(SsTableKey.startOf(key.slot()), SsTableKey.of(key)))
                    .isNegative();
            assertThat(Arrays.compareUnsigned(SsTableKey.startOf(key.slot() + 1), SsTableKey.of(key)))
                    .isPositive();
        }
    }
}
