package io.murmur.datatypes.hyperloglog;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HyperLogLogTest {
    private static HyperLogLog of(int from, int to) {
        HyperLogLog sketch = HyperLogLog.empty();
        IntStream.range(from, to).forEach(i -> sketch.add(("element" + i).getBytes(StandardCharsets.US_ASCII)));
        return sketch;
    }

    /** The expected values were recorded from Redis 8.8. */
    @ParameterizedTest
    @CsvSource({
        "1, 1, 21, 2681475488",
        "100, 100, 285, 2389178818",
        "1000, 1012, 1924, 3217411539",
        "1600, 1620, 2918, 2981637464",
        "1700, 1723, 12304, 43670126",
        "5000, 5036, 12304, 3809087970",
        "100000, 100116, 12304, 4091148290"
    })
    void hasSameCountAndBytesAsRedis(int elements, long count, int length, long checksum) {
        HyperLogLog sketch = of(0, elements);
        assertEquals(count, sketch.count());
        assertEquals(length, sketch.encode().length);
        CRC32 crc = new CRC32();
        crc.update(sketch.encode());
        assertEquals(checksum, crc.getValue());
    }

    @ParameterizedTest
    @CsvSource({"10, 20", "1000, 2000", "10, 5000", "5000, 5010"})
    void mergingEqualsAddingAllElements(int middle, int end) {
        HyperLogLog merged = of(0, middle);
        merged.merge(List.of(of(middle - 5, end)));
        assertArrayEquals(of(0, end).registers(), merged.registers());
    }

    @Test
    void detectsEveryTruncationAndExtension() {
        byte[] valid = of(0, 100).encode();
        for (int length = 0; length < valid.length + 3; length++) {
            HyperLogLog sketch = HyperLogLog.decode(Arrays.copyOf(valid, length));
            assertEquals(length < HyperLogLog.HEADER_BYTES, sketch == null);
            if (sketch != null && length != valid.length) {
                assertThrows(CorruptRegistersException.class, sketch::count);
            }
        }
    }

    @Test
    void estimatesExtremeRegisters() {
        byte[] registers = new byte[Registers.COUNT];
        assertEquals(0, CardinalityEstimator.estimate(registers));
        Arrays.fill(registers, (byte) 63);
        assertEquals(Long.MAX_VALUE, CardinalityEstimator.estimate(registers));
    }
}
