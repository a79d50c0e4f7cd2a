package io.murmur.benchmarks.common;

import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs {@code redis-benchmark}, which must be on the path. */
public final class RedisBenchmark {

    private RedisBenchmark() {}

    /** Sets random keys to one value on a local port, and returns the commands per second. Throws after an error. */
    public static double set(int port, int connections, int keys, int count, String value) throws IOException {
        List<String> line = new ArrayList<>(List.of("redis-benchmark", "--csv"));
        Map.of("-p", port, "-c", connections, "-r", keys, "-n", count)
                .forEach((option, number) -> line.addAll(List.of(option, String.valueOf(number))));
        line.addAll(List.of("SET", "key:__rand_int__", value));
        String output = Processes.run(new ProcessBuilder(line)).strip();
        // The columns are test, rps, avg, min, p50, p95, p99 and max.
        String[] columns = output.lines().toList().getLast().split("\",\"", -1);
        if (columns.length != 8) {
            throw new IOException("expected 8 columns from redis-benchmark, but got: " + output);
        }
        return Double.parseDouble(columns[1]);
    }
}
