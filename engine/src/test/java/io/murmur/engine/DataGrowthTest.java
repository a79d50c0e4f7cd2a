package io.murmur.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import org.junit.jupiter.api.Test;

class DataGrowthTest {
    private static final Key KEY = Key.of("default", "key");

    private final TypedValue plain = TypedValue.string(new byte[100_000]);
    private final Cell compressed = cell(plain.compress(), Cell.NEVER);

    @Test
    void shorterValueGrowsIfItNeedsMoreDiskSpace() {
        Cell.Live shorter = cell(TypedValue.string(new byte[99_000]), Cell.NEVER);

        assertThat(DataGrowth.grows(KEY, compressed, shorter)).isTrue();
        assertThat(DataGrowth.grows(KEY, cell(plain, Cell.NEVER), shorter)).isFalse();
    }

    @Test
    void compressedValueCanStillExpireAndShrink() {
        assertThat(DataGrowth.grows(KEY, compressed, cell(plain.compress(), 1_000)))
                .isFalse();
        assertThat(DataGrowth.grows(KEY, compressed, cell(TypedValue.string(new byte[1]), Cell.NEVER)))
                .isFalse();
    }

    private static Cell.Live cell(TypedValue value, long expiresAtMillis) {
        return new Cell.Live(new Version(7, new NodeId(1, 2)), expiresAtMillis, value);
    }
}
