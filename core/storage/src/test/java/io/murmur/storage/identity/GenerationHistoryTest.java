package io.murmur.storage.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.SimulatedDisk;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class GenerationHistoryTest {

    private final SimulatedDisk disk = new SimulatedDisk(new Random(1));

    @Test
    void generationGrowsAfterPowerCutEvenIfClockWentBack() throws IOException {
        GenerationHistory.start(disk, 1_000).raise(5_000);
        disk.crash();

        GenerationHistory next = GenerationHistory.start(disk, 10);

        assertThat(next.generation()).isEqualTo(5_001);
        assertThat(next.claim(null, "a:1").previousGenerations()).containsExactly(1_000L, 5_000L);
    }
}
