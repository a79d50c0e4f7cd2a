package io.murmur.storage.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.PackedCells;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemtableTest {

    private static final Key KEY = Key.of("default", "key");

    private final Memtable table = new Memtable(new PackedCells());

    @Test
    void storesAndCountsOnlyNewerCell() {
        Cell older = live(1, 1_000);
        Cell newer = live(2, 10);
        Memtable other = new Memtable(new PackedCells());

        assertThat(table.write(KEY, older, 1)).isEqualTo(older);
        assertThat(table.write(KEY, newer, 2)).isEqualTo(newer);
        assertThat(other.write(KEY, newer, 1)).isEqualTo(newer);
        assertThat(other.write(KEY, older, 2)).isEqualTo(newer);

        assertThat(table.merge(KEY, null)).isEqualTo(newer);
        assertThat(other.merge(KEY, older)).isEqualTo(newer);
        assertThat(table.size()).isEqualTo(1);
        assertThat(table.bytes() - other.bytes()).as("the reused record").isEqualTo(990);
        assertThat(table.largestCellBytes()).isEqualTo(older.weightBytes());
        assertThat(other.largestCellBytes()).isEqualTo(newer.weightBytes());
    }

    /** All keys share one slot, so they are sorted in batches. Keys come in pairs with equal hashes. */
    @ParameterizedTest
    @ValueSource(ints = {1, MemtableIndex.MAX_UNSORTED, MemtableIndex.MAX_UNSORTED + 1, 1000})
    void findsAndOrdersCellsForAnySlotSize(int keys) throws IOException {
        Random random = new Random(keys);
        NavigableMap<Key, Cell> expected = new TreeMap<>();
        for (int timestamp = 1; timestamp <= 8 * keys; timestamp++) {
            int number = random.nextInt(keys);
            Key key = Key.of(number % 4 < 2 ? "one" : "other", "{tag}" + number / 4 + (number % 2 == 0 ? "Aa" : "BB"));
            Cell cell = live(timestamp, random.nextInt(4) == 0 ? 3_000 : random.nextInt(100));
            assertThat(table.merge(key, null)).isEqualTo(expected.put(key, cell));
            table.write(key, cell, 1);
        }

        assertThat(table.size()).isEqualTo(expected.size());
        List<Map.Entry<Key, Cell>> visited = new ArrayList<>();
        table.forEach((key, cell) -> visited.add(Map.entry(key, cell.toCell())));
        assertThat(visited).containsExactlyElementsOf(expected.entrySet());
        for (Key after : expected.keySet()) {
            assertThat(table.mergeWith(
                            List.of(), null, SlotSet.range(after.slot(), after.slot()), after, 3, (any, cell) -> true))
                    .map(entry -> Map.entry(entry.key(), entry.cell()))
                    .containsExactlyElementsOf(
                            Iterables.limit(expected.tailMap(after, false).entrySet(), 3));
            for (String cache : List.of("one", "other", "absent")) {
                assertThat(table.mergeWith(List.of(), cache, SlotSet.ALL, after, 3, (any, cell) -> true))
                        .map(KeyedCell::key)
                        .containsExactlyElementsOf(expected.tailMap(after, false).keySet().stream()
                                .filter(key -> key.cache().equals(cache))
                                .limit(3)
                                .toList());
            }
        }
    }

    private static Cell live(long timestamp, int bytes) {
        return new Cell.Live(new Version(timestamp, new NodeId(0, 1)), Cell.NEVER, TypedValue.string(new byte[bytes]));
    }
}
