package io.murmur.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReaderIdsTest {
    private final ReaderIds ids = new ReaderIds();

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 200})
    void behavesLikeHashSet(int range) {
        Set<Long> expected = new HashSet<>();
        Random random = new Random(1);
        for (int step = 0; step < 5000; step++) {
            long id = 1L + random.nextInt(range);
            if (random.nextBoolean()) {
                assertThat(ids.add(id, any -> true)).isEqualTo(expected.add(id));
            } else {
                assertThat(ids.remove(id)).isEqualTo(expected.remove(id));
            }
            assertThat(ids.size()).isEqualTo(expected.size());
        }
        assertThat(ids.toArray()).containsExactlyInAnyOrder(expected.toArray(Long[]::new));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 511, 512, 682, 683})
    void dropsEndedRegistrationsAtConstantCostPerAddition(int current) {
        AtomicInteger checks = new AtomicInteger();
        for (long id = 1; id <= 10_000; id++) {
            ids.add(id, other -> checks.incrementAndGet() > 0 && other <= current);
        }

        assertThat(ids.size()).isBetween(current, 3 * current + 2);
        assertThat(checks).hasValueLessThan(4 * 10_000);
    }
}
