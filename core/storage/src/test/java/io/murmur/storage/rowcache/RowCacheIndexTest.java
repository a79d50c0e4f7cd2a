package io.murmur.storage.rowcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RowCacheIndexTest {

    private final Rows rows = new Rows(new PackedCells());
    private final Rows.Queue queue = rows.new Queue();
    private final RowCacheIndex index = new RowCacheIndex(rows);

    @Test
    void findsAddedButNotRemovedRecords() {
        Random random = new Random(1);
        Map<Key, Integer> expected = new HashMap<>();
        for (int step = 0; step < 200_000; step++) {
            Key key = Key.of("default", "key" + random.nextInt(20_000));
            int record = expected.getOrDefault(key, Slabs.NONE);
            assertThat(index.find(key)).isEqualTo(record);
            if (record == Slabs.NONE) {
                expected.put(key, add(key));
            } else if (random.nextBoolean()) {
                assertThat(index.remove(record, key.hashCode())).isTrue();
                assertThat(index.remove(record, key.hashCode())).isFalse();
                expected.remove(key);
            } else {
                int other = record(key);
                index.replace(record, other, key.hashCode());
                assertThat(index.contains(record, key.hashCode())).isFalse();
                expected.put(key, other);
            }
        }
        assertThat(index.size()).isEqualTo(expected.size());
        assertThat(index).extracting("depth").isNotEqualTo(0);
    }

    @Test
    void removedRecordsDoNotGrowIndex() {
        for (int i = 0; i < 100_000; i++) {
            Key key = Key.of("default", "key" + i);
            index.remove(add(key), key.hashCode());
        }
        assertThat(index.size()).isZero();
        assertThat(index).extracting("depth").isEqualTo(0);
    }

    /** Hash flooding must not increase memory use. */
    @Test
    void collidingKeysDoNotGrowIndex() {
        List<Key> collidingKeys = collidingKeys();
        assertThat(collidingKeys)
                .extracting(Key::hashCode)
                .containsOnly(collidingKeys.get(0).hashCode());
        collidingKeys.forEach(this::add);

        assertThat(index.size()).isBetween(8, 16);
        assertThat(index).extracting("depth").isEqualTo(0);
    }

    private int add(Key key) {
        int record = record(key);
        index.add(record, key.hashCode());
        return record;
    }

    private int record(Key key) {
        return queue.add(key, new Cell.Tombstone(new Version(1, new NodeId(1, 1))), 0, Long.MAX_VALUE);
    }

    /** Returns 1,024 keys with equal hashes, built from the colliding strings "Aa" and "BB". */
    static List<Key> collidingKeys() {
        List<Key> keys = new ArrayList<>();
        for (int choice = 0; choice < 1024; choice++) {
            StringBuilder text = new StringBuilder();
            for (int bit = 0; bit < 10; bit++) {
                text.append((choice >> bit & 1) == 0 ? "Aa" : "BB");
            }
            keys.add(Key.of("default", text.toString()));
        }
        return keys;
    }
}
