package io.murmur.simulation;

import java.io.PrintStream;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Runs a scenario for a range of seeds, and prints each failed seed with the command that replays it. Every fourth seed
 * runs twice, to check determinism. {@link #execute} accepts these arguments:
 * <pre>
 *   1000             seeds 1 to 1000
 *   5000 6000        seeds 5000 to 6000
 *   replay 17        seed 17 with its transcript
 * </pre>
 */
public final class SeedRunner {

    private static final int PROGRESS_INTERVAL = 100;

    /** One in this many seeds runs twice, to verify that the result depends only on the seed. */
    private static final int RERUN_INTERVAL = 4;

    private final String command;
    private final Scenario scenario;
    private final PrintStream out;

    /** A simulation that is determined by its seed. */
    @FunctionalInterface
    public interface Scenario {
        SimulationResult run(long seed, Transcript transcript);
    }

    /**
     * Creates a runner that prints its progress and failures to {@code out}.
     *
     * @param command the shell command that runs this scenario, printed in replay instructions
     */
    public SeedRunner(String command, Scenario scenario, PrintStream out) {
        this.command = command;
        this.scenario = scenario;
        this.out = out;
    }

    /**
     * Runs the seeds that the command-line arguments select. Returns the number of failed seeds, or 1 on a usage error.
     */
    public int execute(String... arguments) {
        try {
            if (arguments.length == 2 && arguments[0].equals("replay")) {
                return replay(Long.parseLong(arguments[1]));
            }
            if (arguments.length == 1) {
                return run(1, Long.parseLong(arguments[0]));
            }
            if (arguments.length == 2) {
                return run(Long.parseLong(arguments[0]), Long.parseLong(arguments[1]));
            }
        } catch (NumberFormatException e) {
            out.println("not a number: " + e.getMessage());
        }
        out.println("usage: " + command + " LAST | FIRST LAST | replay SEED");
        return 1;
    }

    /** The outcomes of both runs of a seed. They are the same object if the seed ran only once. */
    private record Pair(SimulationResult outcome, SimulationResult rerun) {}

    private Pair run(long seed) {
        SimulationResult outcome = scenario.run(seed, Transcript.NONE);
        return new Pair(outcome, seed % RERUN_INTERVAL == 0 ? scenario.run(seed, Transcript.NONE) : outcome);
    }

    /** Runs the seeds from {@code first} to {@code last} inclusive in parallel, and returns how many failed. */
    public int run(long first, long last) {
        int failed = 0;
        SortedMap<String, Integer> totals = new TreeMap<>();
        for (long from = first; from <= last; from += PROGRESS_INTERVAL) {
            long to = Math.min(last, from + PROGRESS_INTERVAL - 1);
            List<Pair> pairs = LongStream.rangeClosed(from, to)
                    .parallel()
                    .mapToObj(this::run)
                    .toList();
            for (Pair pair : pairs) {
                pair.outcome().counts().forEach((name, count) -> totals.merge(name, count, Integer::sum));
                failed += passed(pair.outcome(), pair.rerun()) ? 0 : 1;
            }
            out.println("seeds " + first + " to " + to + ": " + failed + " failed");
        }
        totals.forEach((name, count) -> out.printf("%,12d %s%n", count, name));
        return failed;
    }

    private boolean passed(SimulationResult outcome, SimulationResult rerun) {
        boolean deterministic = outcome.digest() == rerun.digest();
        if (outcome.violations().isEmpty() && deterministic) {
            return true;
        }
        out.println("seed " + outcome.seed() + " FAILED: " + outcome.scenario());
        outcome.violations().forEach(violation -> out.println("  " + violation));
        if (!deterministic) {
            out.println("  two runs differ: something depends on more than the seed");
        }
        out.println("  replay it: " + command + " replay " + outcome.seed());
        return false;
    }

    /** Runs one seed and prints its transcript. Returns 1 if it failed, and 0 otherwise. */
    public int replay(long seed) {
        SimulationResult outcome = scenario.run(seed, Transcript.to(out::println));
        outcome.counts().forEach((name, count) -> out.printf("%,12d %s%n", count, name));
        outcome.violations().forEach(out::println);
        return outcome.violations().isEmpty() ? 0 : 1;
    }
}
