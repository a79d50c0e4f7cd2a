package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PagedVolumeTest {
    private static final int BYTES = 5 * PagedVolume.MAX_PAGES * PagedVolume.PAGE_BYTES;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void matchesByteArrayUnderRandomAccess(long seed, @TempDir Path folder) throws IOException {
        Random random = new Random(seed);
        ByteBuffer model = ByteBuffer.allocate(BYTES);
        PagedVolume volume = new PagedVolume(folder.resolve("table"));
        volume.ensureAvailable(BYTES);

        for (int step = 0; step < 2000; step++) {
            byte[] bytes = new byte[random.nextInt(Long.BYTES, 2 * PagedVolume.PAGE_BYTES)];
            // Choose offsets near page boundaries, and leave the last pages unwritten.
            int at = random.nextInt(1, 4 * PagedVolume.MAX_PAGES) * PagedVolume.PAGE_BYTES + random.nextInt(-9, 9);
            switch (random.nextInt(6)) {
                case 0 -> {
                    random.nextBytes(bytes);
                    volume.putData(at, bytes, 1, bytes.length - 1);
                    model.put(at, bytes, 1, bytes.length - 1);
                }
                case 1 -> {
                    volume.putLong(at, model.putLong(at, random.nextLong()).getLong(at));
                    volume.putInt(at + 9, model.putInt(at + 9, random.nextInt()).getInt(at + 9));
                }
                case 2 -> {
                    volume.clear(at, at + bytes.length / 8);
                    Arrays.fill(model.array(), at, at + bytes.length / 8, (byte) 0);
                }
                case 3 -> assertThat(volume.getLong(at)).isEqualTo(model.getLong(at));
                case 4 -> {
                    volume.getData(at, bytes, 0, bytes.length);
                    assertThat(ByteBuffer.wrap(bytes).mismatch(model.slice(at, bytes.length)))
                            .isEqualTo(-1);
                }
                default -> {
                    if (step % 50 == 0) {
                        volume.sync();
                    }
                }
            }
        }
        volume.close();

        assertThat(Arrays.mismatch(Files.readAllBytes(folder.resolve("table")), model.array()))
                .isEqualTo(-1);
    }

    @Test
    void abandonedVolumeWritesNothing(@TempDir Path folder) throws IOException {
        PagedVolume volume = new PagedVolume(folder.resolve("table"));
        volume.ensureAvailable(BYTES);
        volume.putLong(0, 1);

        volume.abandon();
        volume.close();

        assertThat(folder.resolve("table")).isEmptyFile();
    }
}
