package io.murmur.benchmarks.features;

import io.murmur.benchmarks.common.Counters;
import io.murmur.benchmarks.memory.ProcessMemory;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The processes of a cluster or a single server.
 *
 * @param counters null if no {@link Counter} is measured
 */
record Server(
        String name,
        List<ProcessHandle> processes,
        @Nullable NodeCounters counters) {

    /** Returns the total CPU time of all processes. Throws if one has exited. */
    double cpuMicros() throws IOException {
        return Counters.cpuSeconds(processes) * 1e6;
    }

    /** Returns the highest peak resident memory of any process. */
    long peakResidentBytes() throws IOException {
        long peak = 0;
        for (ProcessHandle process : processes) {
            peak = Math.max(peak, ProcessMemory.peakResidentBytes(process));
        }
        return peak;
    }
}
