package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.simulation.ToyRegister.Bug;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ToyClusterTest {

    private static final int SEEDS = 200;

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

    @Test
    void correctProtocolPassesDeterministically() {
        assertCorrectProtocolPasses(1, 8);
    }

    @Test
    @Tag("random")
    void correctProtocolPassesManySeeds() {
        Seeds.runFor(Duration.ofSeconds(5), seed -> assertCorrectProtocolPasses(seed, seed));
    }

    private void assertCorrectProtocolPasses(long first, long last) {
        SeedRunner seeds = new SeedRunner("toy", ToyRegister.scenario(ToyRegister.factory(Bug.NONE)), out);

        int failed = seeds.run(first, last);

        assertThat(failed).as(printed.toString(StandardCharsets.UTF_8)).isZero();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void detectsEveryMutant(Bug bug) {
        int seed = 1;
        while (seed <= SEEDS && outcome(seed, bug).violations().isEmpty()) {
            seed++;
        }

        assertThat(seed).as("the first seed that catches it").isLessThanOrEqualTo(SEEDS);
    }

    private static SimulationResult outcome(long seed, Bug bug) {
        return ToyRegister.scenario(ToyRegister.factory(bug)).run(seed, Transcript.NONE);
    }
}
