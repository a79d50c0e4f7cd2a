package io.murmur.storage.legacy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.murmur.model.Checksums;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class Format7SourceTest {

    private static final String NAME = "tables/1.mapdb";

    private final Random random = new Random(1);
    private final SimulatedDisk disk = new SimulatedDisk(random);
    private final byte[] content = new byte[300_001];

    @BeforeEach
    void write() throws IOException {
        random.nextBytes(content);
        disk.writeAll(NAME, ByteBuffer.wrap(content));
    }

    private Disk.Source open() throws IOException {
        return Format7Source.open(disk, NAME, content.length, Checksums.crc32c(content));
    }

    @ParameterizedTest
    @CsvSource({"0, 8", "4095, 2", "4096, 4096", "250000, 20000", "299990, 100"})
    void readsRangeUntilOneOfItsBitsFlips(int offset, int length) throws IOException {
        try (Disk.Source source = open()) {
            ByteBuffer bytes = ByteBuffer.allocate(length);
            int end = offset + source.read(offset, bytes);
            assertThat(end).isEqualTo(Math.min(content.length, offset + length));
            assertThat(bytes.array()).startsWith(Arrays.copyOfRange(content, offset, end));

            disk.flipBit(NAME, end - 1, 0);

            assertThatIOException()
                    .isThrownBy(() -> source.read(offset, bytes.clear()))
                    .withMessageContaining("wrong checksum");
        }
    }

    @Test
    void rejectsFileThatIsAlreadyDamaged() throws IOException {
        disk.flipBit(NAME, 280_000, 0);

        assertThatIOException().isThrownBy(this::open).withMessageContaining(NAME + " is damaged");
    }
}
