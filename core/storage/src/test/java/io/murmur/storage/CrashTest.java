package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests power failures and kills during any disk operation, including during recovery. */
class CrashTest {

    @Test
    void acknowledgedAndReadCellsSurviveCrashes() throws IOException {
        int seeds = 4;
        int[] sums = sums(seeds, seed -> {
            CrashScenario scenario = new CrashScenario(seed);
            scenario.run();
            return new int[] {
                scenario.acknowledged(), scenario.compactions(), scenario.crashesInside(), scenario.crashesInRecovery()
            };
        });

        // Verify that the seeds covered the interesting cases.
        assertThat(sums[0]).as("acknowledged").isGreaterThan(seeds * 100);
        assertThat(sums[1]).as("compactions").isGreaterThan(seeds / 10);
        assertThat(sums[2]).as("crashes during a disk operation").isGreaterThan(seeds);
        assertThat(sums[3]).as("crashes in recovery").isGreaterThan(seeds / 10);
    }

    @Test
    @Tag("random")
    void acknowledgedAndReadCellsSurviveCrashesUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(60), seed -> new CrashScenario(seed).run());
    }

    @Test
    void purgingNeitherResurrectsNorLosesValues() throws IOException {
        int seeds = 1;
        int[] sums = sums(seeds, seed -> {
            PurgeScenario scenario = new PurgeScenario(seed);
            scenario.run();
            return new int[] {scenario.late(), scenario.raised(), scenario.purged(), scenario.deletions()};
        });

        assertThat(sums[0]).as("late").isGreaterThan(seeds * 50);
        assertThat(sums[1]).as("raised").isGreaterThan(seeds * 10);
        assertThat(sums[2]).as("purged").isGreaterThan(seeds * 3);
        assertThat(sums[3]).as("deletions").isGreaterThan(seeds * 10);
    }

    @Test
    @Tag("random")
    void purgingResurrectsNoValueUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(40), seed -> new PurgeScenario(seed).run());
    }

    /** Runs one seed and returns its coverage counts. */
    private interface Counts {
        int[] of(long seed) throws IOException;
    }

    /** Runs the independent seeds in parallel, and sums their counts. */
    private static int[] sums(int seeds, Counts counts) throws IOException {
        try {
            return LongStream.range(0, seeds)
                    .parallel()
                    .mapToObj(seed -> {
                        try {
                            return counts.of(seed);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    })
                    .reduce(new int[4], CrashTest::plus);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static int[] plus(int[] one, int[] other) {
        int[] sums = new int[one.length];
        Arrays.setAll(sums, index -> one[index] + other[index]);
        return sums;
    }
}
