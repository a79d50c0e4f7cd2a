package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Power cuts and kills at any call of the disk, in recovery as well, under many seeds. */
class CrashTest {

    @Test
    void whatWasAcknowledgedOrSeenSurvivesAnyCrash() throws IOException {
        live(0, 6);
    }

    @Test
    @Tag("soak")
    void whatWasAcknowledgedOrSeenSurvivesAnyCrashUnderManySeeds() throws IOException {
        live(1_000, 1_000);
    }

    @Test
    void nothingThatWasDeletedReturnsAndNothingElseIsLostByForgettingTheDead() throws IOException {
        forget(0, 2);
    }

    @Test
    @Tag("soak")
    void nothingThatWasDeletedReturnsUnderManySeeds() throws IOException {
        forget(1_000, 300);
    }

    private static void forget(long first, int seeds) throws IOException {
        int[] sums = sums(first, seeds, seed -> {
            PurgeLives lives = new PurgeLives(seed);
            lives.live();
            return new int[] {lives.late(), lives.raised(), lives.purged(), lives.deletions()};
        });

        assertThat(sums[0]).as("late").isGreaterThan(seeds * 50);
        assertThat(sums[1]).as("raised").isGreaterThan(seeds * 10);
        assertThat(sums[2]).as("purged").isGreaterThan(seeds * 3);
        assertThat(sums[3]).as("deletions").isGreaterThan(seeds * 10);
    }

    private static void live(long first, int seeds) throws IOException {
        int[] sums = sums(first, seeds, seed -> {
            CrashLives lives = new CrashLives(seed);
            lives.live();
            return new int[] {lives.acknowledged(), lives.merged(), lives.crashesInside(), lives.crashesInRecovery()};
        });

        // The seeds went where it hurts.
        assertThat(sums[0]).as("acknowledged").isGreaterThan(seeds * 100);
        assertThat(sums[1]).as("merged").isGreaterThan(seeds / 10);
        assertThat(sums[2]).as("crashes inside a call").isGreaterThan(seeds);
        assertThat(sums[3]).as("crashes in recovery").isGreaterThan(seeds / 10);
    }

    /** What one seed has come to. */
    private interface Counts {
        int[] of(long seed) throws IOException;
    }

    /** Each seed has a disk and threads of its own, so all processors take part. */
    private static int[] sums(long first, int seeds, Counts counts) throws IOException {
        try {
            return LongStream.range(first, first + seeds)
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
        Arrays.setAll(sums, place -> one[place] + other[place]);
        return sums;
    }
}
