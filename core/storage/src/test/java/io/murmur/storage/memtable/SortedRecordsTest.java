package io.murmur.storage.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedRecordsTest {

    private final PackedCells records = new PackedCells();
    private final SortedRecords sorted = new SortedRecords(records);

    /** A shared hash tag can put any number of keys into one slot. */
    @ParameterizedTest
    @ValueSource(ints = {1, 4, 5, 256, 257, 5_000})
    void findsRecordsAndIteratesInKeyOrder(int keys) {
        Random random = new Random(keys);
        TreeMap<Key, Cell> expected = new TreeMap<>();
        for (int step = 0; step < 3 * keys; step++) {
            Key key = anyKey(random, keys);
            Cell cell = new Cell.Live(
                    new Version(step, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[random.nextInt(20)]));
            Object previous = sorted.seek(key);
            assertThat(previous == null).isEqualTo(!expected.containsKey(key));
            if (previous == null) {
                sorted.insert(records.of(key, cell));
            } else {
                sorted.replace(records.of(key, cell));
            }
            expected.put(key, cell);
        }

        assertThat(keys(sorted.all())).isEqualTo(List.copyOf(expected.keySet()));
        assertThat(keys(sorted.all())).isEqualTo(List.copyOf(expected.keySet()));
        expected.forEach((key, cell) -> {
            Object found = sorted.seek(key);
            assertThat(found).isNotNull();
            assertThat(found == null ? null : records.cell(found)).isEqualTo(cell);
        });
        for (int i = 0; i < 200; i++) {
            Key key = anyKey(random, keys);
            assertThat(keys(sorted.from(record -> records.compareKeys(record, key) > 0)))
                    .isEqualTo(List.copyOf(expected.tailMap(key, false).keySet()));
        }
    }

    @Test
    void insertsIntoFullChunkAtAnyPosition() {
        for (int position = 0; position <= 256; position++) {
            SortedRecords full = new SortedRecords(records);
            TreeMap<Key, Object> expected = new TreeMap<>();
            for (int i = 0; i <= 256; i++) {
                if (i != position) {
                    insert(full, expected, i);
                }
            }
            insert(full, expected, position);
            assertThat(keys(full.all())).isEqualTo(List.copyOf(expected.keySet()));
        }
    }

    private void insert(SortedRecords into, TreeMap<Key, Object> expected, int number) {
        Key key = Key.of("default", String.format("{one}%03d", number));
        Object record = records.of(key, new Cell.Tombstone(new Version(1, new NodeId(1, 1))));
        assertThat(into.seek(key)).isNull();
        into.insert(record);
        expected.put(key, record);
    }

    private List<Key> keys(Iterator<Object> from) {
        List<Key> keys = new ArrayList<>();
        from.forEachRemaining(record -> keys.add(records.key(record)));
        return keys;
    }

    private static Key anyKey(Random random, int keys) {
        return Key.of(random.nextInt(4) == 0 ? "other" : "default", "{one}" + random.nextInt(keys));
    }
}
