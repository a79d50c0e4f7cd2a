package io.murmur.storage.identity;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.OperatorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdentityFilesTest {

    private final SimulatedDisk disk = new SimulatedDisk(new Random(1));

    @ParameterizedTest
    @ValueSource(strings = {"identity/node-id", "identity/node-id.crc32c", "identity/lives"})
    void noFlippedBitChangesTheIdentity(String name) throws IOException {
        NodeId id = NodeIdFile.loadOrCreate(disk);
        GenerationHistory.start(disk, 1_000).close();
        Map<String, byte[]> intact = disk.snapshot();
        int bits = Byte.SIZE * disk.readAll(name).length;
        int rejected = 0;
        for (int bit = 0; bit < bits; bit++) {
            disk.restore(intact);
            disk.flipBit(name, bit / Byte.SIZE, bit % Byte.SIZE);
            try {
                // The case of a hexadecimal digit and the final white space do not matter.
                assertThat(NodeIdFile.loadOrCreate(disk)).isEqualTo(id);
                assertThat(GenerationHistory.start(disk, 1).generation()).isEqualTo(1_001);
            } catch (OperatorException e) {
                assertThat(e).hasMessageContainingAll(name, "is damaged", "empty data directory");
                rejected++;
            }
        }
        assertThat(rejected).isGreaterThan(bits * 3 / 4);
    }

    @Test
    void readsHistoryOfFormat7() throws IOException {
        disk.writeAll("identity/lives", ByteBuffer.wrap("1000\n2000 closed\n".getBytes(US_ASCII)));

        assertThat(GenerationHistory.start(disk, 1).generation()).isEqualTo(2_001);
        assertThat(GenerationHistory.start(disk, 1).generation()).isEqualTo(2_002);
    }
}
