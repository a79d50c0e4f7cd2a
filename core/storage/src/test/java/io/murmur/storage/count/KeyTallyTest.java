package io.murmur.storage.count;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.spi.Storage.KeySetDigest;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyTallyTest {

    private static final long START_MILLIS = 1_000;

    private final KeyTally tally = new KeyTally(START_MILLIS);

    @Test
    void isExactThroughoutItsPeriodWhichCoversAHundredthOfTheExpiries() {
        Random random = new Random(1);
        long[] expiries = new long[20_000];
        for (int change = 0; change < 30_000; change++) {
            int key = change < expiries.length ? change : random.nextInt(expiries.length);
            long expiry = random.nextInt(10) == 0 ? 0 : START_MILLIS + random.nextInt(10_000);
            tally.replace(key, expiries[key], expiry);
            expiries[key] = expiry;
        }

        long millis = START_MILLIS;
        for (; tally.isValidAt(millis); millis++) {
            long now = millis;
            var live = IntStream.range(0, expiries.length)
                    .filter(key -> expiries[key] > now)
                    .summaryStatistics();
            assertThat(tally.at(now).digest()).isEqualTo(new KeySetDigest(live.getCount(), live.getSum()));
        }
        assertThat(millis - START_MILLIS).isBetween(50L, 400L);
    }

    @Test
    void lastsUntilAllKeysExpireAtOnce() {
        IntStream.range(0, 1_000).forEach(key -> tally.replace(key, 0, 5_000));

        assertThat(tally.isValidAt(4_999)).isTrue();
        assertThat(tally.at(4_999).keys()).isEqualTo(1_000);
        assertThat(tally.isValidAt(5_000)).isFalse();
    }

    @Test
    void hasNoEndWithoutExpiriesButDoesNotKnowThePast() {
        IntStream.range(0, 1_000).forEach(key -> tally.replace(key, 0, Cell.NEVER));

        assertThat(tally.at(Cell.LATEST_EXPIRY).keys()).isEqualTo(1_000);
        assertThat(tally.isValidAt(Cell.LATEST_EXPIRY)).isTrue();
        assertThat(tally.isValidAt(START_MILLIS - 1)).isFalse();
    }
}
