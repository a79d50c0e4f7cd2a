package io.murmur.simulation;

import io.murmur.model.Consistency;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The consistency levels used in a run. Most requests use levels whose read and write quorums intersect, and a fraction
 * use weak levels that interfere with them.
 *
 * @param weakFraction the fraction of requests at ONE or LOCAL_ONE, from 0 to 1
 * @param sloppyFraction the fraction of writes that count hints as acknowledgements (ANY or a sloppy quorum), from 0 to
 *     1
 */
record LevelMix(List<Consistency> writes, List<Consistency> reads, double weakFraction, double sloppyFraction) {

    private static final List<Consistency> WEAK = List.of(Consistency.ONE, Consistency.LOCAL_ONE);

    /** A consistency level, and whether acknowledgements from fallback nodes count towards it. */
    record WriteLevel(Consistency level, boolean sloppy) {
        boolean countsHints() {
            return sloppy || level.equals(Consistency.ANY);
        }
    }

    private record Pair(List<Consistency> writes, List<Consistency> reads) {}

    private static final List<Pair> IN_ONE_REGION = List.of(
            new Pair(List.of(Consistency.QUORUM), List.of(Consistency.QUORUM)),
            new Pair(List.of(Consistency.QUORUM), List.of(Consistency.QUORUM, Consistency.ALL, Consistency.TWO)),
            new Pair(List.of(Consistency.LOCAL_QUORUM), List.of(Consistency.LOCAL_QUORUM)),
            new Pair(List.of(new Consistency.Count(2)), List.of(new Consistency.Count(2))),
            new Pair(List.of(Consistency.ALL), List.of(Consistency.ONE)),
            new Pair(List.of(Consistency.ONE), List.of(Consistency.ALL)),
            new Pair(List.of(Consistency.EACH_QUORUM), List.of(Consistency.LOCAL_QUORUM)),
            new Pair(List.of(Consistency.QUORUM, Consistency.ALL), List.of(Consistency.QUORUM, Consistency.ONE)));

    private static final List<Pair> IN_TWO_REGIONS = List.of(
            new Pair(List.of(Consistency.QUORUM), List.of(Consistency.QUORUM)),
            new Pair(List.of(Consistency.LOCAL_QUORUM), List.of(Consistency.LOCAL_QUORUM)),
            new Pair(List.of(Consistency.EACH_QUORUM), List.of(Consistency.LOCAL_QUORUM)),
            new Pair(
                    List.of(Consistency.EACH_QUORUM, Consistency.QUORUM),
                    List.of(Consistency.LOCAL_QUORUM, Consistency.QUORUM)),
            new Pair(List.of(Consistency.ALL), List.of(Consistency.LOCAL_ONE)));

    /** The levels for a changing ring: majorities, which intersect for any set of replicas. */
    static final LevelMix MAJORITIES = new LevelMix(
            List.of(Consistency.QUORUM, Consistency.QUORUM, Consistency.ALL),
            List.of(Consistency.QUORUM, Consistency.LOCAL_QUORUM),
            0.1,
            0);

    static LevelMix draw(RandomGenerator random, int regions) {
        List<Pair> pairs = regions == 1 ? IN_ONE_REGION : IN_TWO_REGIONS;
        Pair pair = pairs.get(random.nextInt(pairs.size()));
        double weakFraction = switch (random.nextInt(4)) {
            case 0 -> 0.25;
            case 1 -> 0.05;
            default -> 0;
        };
        return new LevelMix(pair.writes(), pair.reads(), weakFraction, 0);
    }

    /** Adds sloppy writes in about half of the runs. The other runs expose bugs that sloppy writes would mask. */
    LevelMix withSloppyWrites(double fraction, RandomGenerator random) {
        return fraction > 0 && random.nextBoolean() ? new LevelMix(writes, reads, weakFraction, fraction) : this;
    }

    WriteLevel write(RandomGenerator random) {
        Consistency level = pick(random, writes);
        if (sloppyFraction == 0 || random.nextDouble() >= sloppyFraction) {
            return new WriteLevel(level, false);
        }
        return random.nextBoolean() ? new WriteLevel(Consistency.ANY, false) : new WriteLevel(level, true);
    }

    Consistency read(RandomGenerator random) {
        return pick(random, reads);
    }

    private Consistency pick(RandomGenerator random, List<Consistency> main) {
        List<Consistency> from = random.nextDouble() < weakFraction ? WEAK : main;
        return from.get(random.nextInt(from.size()));
    }

    @Override
    public String toString() {
        return "writes at " + writes + ", reads at " + reads + ", " + Math.round(weakFraction * 100) + "% weak"
                + (sloppyFraction == 0 ? "" : ", " + Math.round(sloppyFraction * 100) + "% sloppy writes");
    }
}
