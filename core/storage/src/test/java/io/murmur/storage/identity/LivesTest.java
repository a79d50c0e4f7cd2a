package io.murmur.storage.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.SimulatedDisk;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LivesTest {

    private final SimulatedDisk disk = new SimulatedDisk(new Random(1));

    @Test
    void generationGrowsAfterPowerCutEvenIfClockWentBack() throws IOException {
        Lives.begin(disk, 1_000).raise(5_000);
        disk.crash();

        Lives next = Lives.begin(disk, 10);

        assertThat(next.generation()).isEqualTo(5_001);
        assertThat(next.claim(null, "a:1").former()).containsExactly(1_000L, 5_000L);
    }
}
