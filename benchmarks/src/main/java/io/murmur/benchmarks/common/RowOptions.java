package io.murmur.benchmarks.common;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Command-line options that choose the rows to measure, and the number and length of their turns. */
public final class RowOptions {

    private final List<String> allRows;

    @Option(
            names = "--rows",
            paramLabel = "ROW",
            split = ",",
            description = "rows to measure; a final * matches any ending, and an unknown row lists all"
                    + " (default: ${DEFAULT-VALUE})")
    private List<String> rows;

    @Option(
            names = "--warmup",
            paramLabel = "TURNS",
            description = "unmeasured passes through the loads (default: ${DEFAULT-VALUE})")
    private int warmupTurns;

    @Option(names = "--turns", description = "measurements per row and server (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(names = "--seconds", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private double seconds;

    /** Creates options with the given defaults. */
    public RowOptions(List<String> allRows, List<String> rows, int warmupTurns, int turns, double seconds) {
        this.allRows = List.copyOf(allRows);
        this.rows = List.copyOf(rows);
        this.warmupTurns = warmupTurns;
        this.turns = turns;
        this.seconds = seconds;
    }

    /** Rejects invalid values. */
    public void check() throws IOException {
        Benchmark.require(
                turns > 0 && seconds > 0 && warmupTurns >= 0,
                "--turns and --seconds must be more than 0, and --warmup must not be negative");
        for (String row : rows) {
            Benchmark.require(
                    allRows.stream().anyMatch(name -> matches(row, name)),
                    "there is no row '" + row + "'; choose --rows from " + allRows);
        }
    }

    public boolean isSelected(String row) {
        return rows.stream().anyMatch(pattern -> matches(pattern, row));
    }

    private static boolean matches(String pattern, String row) {
        return pattern.endsWith("*") ? row.startsWith(pattern.substring(0, pattern.length() - 1)) : row.equals(pattern);
    }

    public int warmupTurns() {
        return warmupTurns;
    }

    public int turns() {
        return turns;
    }

    /** Returns the length of a turn. */
    public Duration time() {
        return Duration.ofNanos((long) Math.ceil(seconds * 1e9));
    }

    /** Lists the contenders once per turn, reversing their order each time so that none benefits from its position. */
    public static <T> List<T> alternate(List<T> contenders, int turns) {
        List<T> order = new ArrayList<>();
        for (int turn = 0; turn < turns; turn++) {
            order.addAll(turn % 2 == 0 ? contenders : contenders.reversed());
        }
        return order;
    }
}
