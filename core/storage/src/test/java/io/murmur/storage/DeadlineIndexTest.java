package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the index by deadline over memtables and SSTables. */
class DeadlineIndexTest {
    private static final String CACHE = "default";
    private static final int PAGE_SIZE = 50;

    private final SeededStore bench = new SeededStore(new StoreSettings(
            1,
            slot -> 0,
            2 << 20,
            4 << 10,
            1 << 20,
            16,
            Duration.ofMillis(100),
            1 << 20,
            0.05,
            StoreSettings.DEFAULT_PURGE_INTERVAL));
    private final TreeSet<Deadline> expected = new TreeSet<>();
    private long timestamp;

    DeadlineIndexTest() throws IOException {}

    private void write(Key key, long expiresAtMillis) {
        bench.write(
                key,
                new Cell.Live(
                        new Version(++timestamp, new NodeId(1, 2)), expiresAtMillis, TypedValue.string(new byte[40])));
        if (key.cache().equals(CACHE) && expiresAtMillis != Cell.NEVER) {
            expected.add(new Deadline(expiresAtMillis, key));
        }
    }

    private List<Deadline> list(int firstSlot, int lastSlot) {
        List<Deadline> all = new ArrayList<>();
        while (true) {
            List<List<Deadline>> pages = new ArrayList<>();
            Deadline after = all.isEmpty() ? Deadline.at(0) : all.getLast();
            bench.threads
                    .shard(0)
                    .execute(() -> bench.store
                            .deadlines(0)
                            .list(
                                    CACHE,
                                    firstSlot,
                                    lastSlot,
                                    after,
                                    PAGE_SIZE,
                                    page -> pages.add(Objects.requireNonNull(page))));
            bench.threads.runUntil(() -> !pages.isEmpty());
            all.addAll(pages.getFirst());
            if (pages.getFirst().size() < PAGE_SIZE) {
                return all;
            }
        }
    }

    /** With the hash tag, one slot needs several sorted runs. */
    @ParameterizedTest
    @ValueSource(strings = {"", "{tag}"})
    @Tag("slow")
    void listsEachDeadlineOfAPartitionInOrder(String tag) throws IOException {
        Random random = new Random(1);
        for (int number = 0; number < 5_000; number++) {
            Key key = Key.of(number % 7 == 0 ? "default2" : CACHE, tag + number + "x".repeat(900));
            write(key, number % 5 == 0 ? Cell.NEVER : 1 + random.nextInt(500));
        }
        int slot = expected.first().key().slot();
        for (int restarts = 0; restarts < 2; restarts++) {
            for (int size : new int[] {1, 64, 1024, Slots.COUNT}) {
                int first = slot & -size;
                assertThat(list(first, first + size - 1))
                        .isEqualTo(expected.stream()
                                .filter(it -> (it.key().slot() & -size) == first)
                                .toList());
            }
            bench.powerCut();
        }
    }

    @Test
    void skipsPurgedValues() throws IOException {
        write(Key.of(CACHE, "purged"), 999);
        write(Key.of(CACHE, "kept"), 1_000);
        bench.powerCut();
        bench.raise(1_000);

        assertThat(list(0, Slots.COUNT - 1)).containsExactly(expected.last());
    }
}
