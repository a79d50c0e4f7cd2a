package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.driver.Workload.Distribution;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The parameters of one measured load: data set, operation mix, key distribution and concurrency. */
record LoadSpec(DataSet data, double reads, Distribution distribution, int inFlight, boolean isIncrement) {

    LoadSpec(DataSet data, double reads, Distribution distribution, int inFlight) {
        this(data, reads, distribution, inFlight, false);
    }

    record DataSet(int keys, int valueBytes) {

        static final int KEY_BYTES = 24;

        /** Reduces the key count until the values fit into {@code bytes}, because servers hold them all in memory. */
        DataSet limitedTo(long bytes) {
            return new DataSet((int) Math.max(1, Math.min(keys, bytes / Math.max(1, valueBytes))), valueBytes);
        }

        String label() {
            return String.format(Locale.ROOT, "%,d keys of %d bytes, values of %,d bytes", keys, KEY_BYTES, valueBytes);
        }

        String settings() {
            return "keys=" + keys + " keyBytes=" + KEY_BYTES + " valueBytes=" + valueBytes;
        }
    }

    /** Returns all combinations of key count and value size, capped at the size limit and without duplicates. */
    static List<DataSet> dataSets(List<Integer> keys, List<Integer> sizes, long maxBytes) {
        return sizes.stream()
                .flatMap(size -> keys.stream().map(count -> new DataSet(count, size).limitedTo(maxBytes)))
                .distinct()
                .toList();
    }

    static List<LoadSpec> combinations(
            DataSet data, List<Double> mixes, List<Distribution> distributions, List<Integer> inFlights) {
        List<LoadSpec> combinations = new ArrayList<>();
        for (Distribution distribution : distributions) {
            for (int inFlight : inFlights) {
                for (double reads : mixes) {
                    combinations.add(new LoadSpec(data, reads, distribution, inFlight));
                }
            }
        }
        return combinations;
    }

    LoadSpec withIncrements() {
        return new LoadSpec(data, 0, distribution, inFlight, true);
    }

    String mix() {
        if (isIncrement) {
            return "INCR";
        }
        return reads == 0 ? "PUT" : reads == 1 ? "GET" : String.format(Locale.ROOT, "%.0f %% GET", reads * 100);
    }

    String label() {
        return String.format(
                Locale.ROOT, "%s, %s, %d in flight", mix(), distribution.name().toLowerCase(Locale.ROOT), inFlight);
    }

    String runCommand(int seed, int warmupSeconds, int seconds) {
        return "run " + data.settings() + " reads=" + reads + " distribution="
                + distribution.name().toLowerCase(Locale.ROOT) + " seed=" + seed + " inFlight=" + inFlight + " warmup="
                + warmupSeconds + " seconds=" + seconds + (isIncrement ? " increments=true" : "");
    }
}
