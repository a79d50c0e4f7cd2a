package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CellSampleTest {

    private final CellSample.Builder builder = new CellSample.Builder();

    @Test
    void weighsCellsBySizeAndSurvivesEncoding() {
        for (int i = 0; i < 20_000; i++) {
            add("key" + i, i == 7_000 ? 3_000_000 : 100);
        }
        CellSample sample = builder.build();
        long large = sample.points().stream()
                .filter(point -> point.valueBytes() > 100)
                .count();
        WireWriter out = new WireWriter();
        sample.write(out);

        assertThat(sample.points()).hasSizeBetween(128, 256);
        assertThat(sample.totalBytes()).isCloseTo(6_000_000, withinPercentage(2));
        assertThat(large * sample.strideBytes()).isCloseTo(3_000_000, withinPercentage(2));
        assertThat(CellSample.read(new WireReader(out.toByteArray()))).isEqualTo(sample);
    }

    @ParameterizedTest
    @ValueSource(ints = {8_000, 60_000})
    void keepsFewerPointsOfLongKeys(int keyBytes) {
        for (int i = 0; i < 100; i++) {
            add("k".repeat(keyBytes) + i, 0);
        }

        assertThat(builder.build().points()).hasSizeBetween(8, 17);
    }

    private void add(String key, int valueBytes) {
        builder.add(Key.of("cache", key), new Cell.Live(Version.before(5), 9, TypedValue.string(new byte[valueBytes])));
    }
}
