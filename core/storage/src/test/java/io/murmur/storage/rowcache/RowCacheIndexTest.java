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
    void itFindsWhatWasAddedAndNotWhatWasRemoved() {
        Random random = new Random(1);
        Map<Key, Integer> held = new HashMap<>();
        for (int step = 0; step < 200_000; step++) {
            Key key = Key.of("default", "key" + random.nextInt(20_000));
            int record = held.getOrDefault(key, Slabs.NONE);
            assertThat(index.find(key)).isEqualTo(record);
            if (record == Slabs.NONE) {
                held.put(key, add(key));
            } else if (random.nextBoolean()) {
                assertThat(index.remove(record, key.hashCode())).isTrue();
                assertThat(index.remove(record, key.hashCode())).isFalse();
                held.remove(key);
            } else {
                int other = record(key);
                index.replace(record, other, key.hashCode());
                assertThat(index.has(record, key.hashCode())).isFalse();
                held.put(key, other);
            }
        }
        assertThat(index.size()).isEqualTo(held.size());
        assertThat(index.depth()).isPositive();
    }

    @Test
    void itGrowsByWhatItHoldsAndNotByWhatItHasHeld() {
        for (int i = 0; i < 100_000; i++) {
            Key key = Key.of("default", "key" + i);
            index.remove(add(key), key.hashCode());
        }
        assertThat(index.size()).isZero();
        assertThat(index.depth()).isZero();
    }

    /** Whoever finds such keys must not make it take more memory than others do. */
    @Test
    void keysOfOneHashDoNotMakeItGrow() {
        List<Key> alike = alike();
        assertThat(alike).extracting(Key::hashCode).containsOnly(alike.get(0).hashCode());
        alike.forEach(this::add);

        assertThat(index.size()).isBetween(8, 16);
        assertThat(index.depth()).isZero();
    }

    private int add(Key key) {
        int record = record(key);
        index.add(record, key.hashCode());
        return record;
    }

    private int record(Key key) {
        return queue.add(key, new Cell.Tombstone(new Version(1, new NodeId(1, 1))), 0, Long.MAX_VALUE);
    }

    /** A thousand keys of one hash, as "Aa" and "BB" have. */
    static List<Key> alike() {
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
