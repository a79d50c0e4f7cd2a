package io.murmur.engine.expiry;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.spi.Deadline;
import io.murmur.spi.DeadlineIndex;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a small buffer loses no deadline while writes, slow pages and failures interleave. */
class DeadlineQueueTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000, 20_000})
    void returnsEveryStoredDeadline(int maxBytes) {
        Random random = new Random(maxBytes);
        TreeSet<Deadline> stored = new TreeSet<>();
        Deque<Runnable> reads = new ArrayDeque<>();
        DeadlineIndex storage = (index, first, last, after, limit, callback) -> reads.add(() -> callback.accept(
                random.nextInt(5) == 0
                        ? null
                        : stored.tailSet(after, false).stream().limit(limit).toList()));
        DeadlineQueue queue = new DeadlineQueue("cache", 0, 0, 0);
        queue.setMaxBytes(maxBytes);
        List<Deadline> taken = new ArrayList<>();

        for (int step = 0; step < 60_000; step++) {
            if (step < 5_000 && random.nextBoolean()) {
                Deadline written = new Deadline(1 + random.nextInt(1_000), Key.of("cache", "key" + step));
                stored.add(written);
                queue.add(written);
            }
            queue.refill(storage, () -> {});
            if (!reads.isEmpty() && random.nextInt(3) == 0) {
                reads.remove().run();
            }
            Deadline next = queue.peek();
            if (next != null && random.nextInt(4) == 0) {
                assertThat(queue.takenUpToMillis()).isEqualTo(stored.first().atMillis());
                queue.remove(next);
                stored.remove(next);
                taken.add(next);
            }
        }

        assertThat(stored).isEmpty();
        assertThat(taken).hasSizeGreaterThan(2_000).doesNotHaveDuplicates();
    }
}
