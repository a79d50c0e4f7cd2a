package io.murmur.storage.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.storage.cell.PackedCells;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemtableTest {

    private static final Key KEY = Key.of("default", "key");

    private final Memtable table = new Memtable(new PackedCells());

    @Test
    void theGreaterCellIsHeldAndWeighsAloneWhicheverComesFirst() {
        Cell lesser = live(1, 1_000);
        Cell greater = live(2, 10);
        Memtable other = new Memtable(new PackedCells());

        assertThat(table.write(KEY, lesser, 1)).isEqualTo(lesser);
        assertThat(table.write(KEY, greater, 2)).isEqualTo(greater);
        assertThat(other.write(KEY, greater, 1)).isEqualTo(greater);
        assertThat(other.write(KEY, lesser, 2)).isEqualTo(greater);

        assertThat(table.get(KEY)).isEqualTo(greater);
        assertThat(other.get(KEY)).isEqualTo(greater);
        assertThat(table.size()).isEqualTo(1);
        assertThat(table.bytes()).isEqualTo(other.bytes());
        assertThat(table.largestCellBytes()).isEqualTo(lesser.weightBytes());
        assertThat(other.largestCellBytes()).isEqualTo(greater.weightBytes());
    }

    /** All keys are in one slot, and so are sorted in steps; each has another of the same hash. */
    @ParameterizedTest
    @ValueSource(ints = {1, MemtableIndex.MAX_UNSORTED, MemtableIndex.MAX_UNSORTED + 1, 1000})
    void cellsAreFoundAndListedInOrderHoweverManyASlotHas(int keys) {
        Random random = new Random(keys);
        NavigableMap<Key, Cell> expected = new TreeMap<>();
        for (int timestamp = 1; timestamp <= 8 * keys; timestamp++) {
            int number = random.nextInt(keys);
            Key key = Key.of(number % 4 < 2 ? "one" : "other", "{tag}" + number / 4 + (number % 2 == 0 ? "Aa" : "BB"));
            Cell cell = live(timestamp, random.nextInt(4) == 0 ? 3_000 : random.nextInt(100));
            assertThat(table.get(key)).isEqualTo(expected.put(key, cell));
            table.write(key, cell, 1);
        }

        assertThat(table.size()).isEqualTo(expected.size());
        assertThat(ImmutableList.copyOf(table.entries()))
                .map(entry -> Map.entry(entry.key(), entry.cell()))
                .containsExactlyElementsOf(expected.entrySet());
        for (Key after : expected.keySet()) {
            SortedMap<Key, Cell> page = new TreeMap<>();
            table.joinFirst(page, after.slot(), after.slot(), after, 3);
            assertThat(page.entrySet())
                    .containsExactlyElementsOf(
                            Iterables.limit(expected.tailMap(after, false).entrySet(), 3));
        }
    }

    private static Cell live(long timestamp, int bytes) {
        return new Cell.Live(new Version(timestamp, new NodeId(0, 1)), Cell.NEVER, new byte[bytes]);
    }
}
