package io.murmur.benchmarks.collections;

import io.murmur.benchmarks.common.Counters;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;

/**
 * Bytes written, averaged over the nodes.
 *
 * @param log the size of the commit log records
 * @param disk all writes to files, which Linux counts in whole memory pages
 */
record WrittenBytes(double log, double disk) {

    static final WrittenBytes ZERO = new WrittenBytes(0, 0);

    /** Returns the bytes that the nodes write while an action runs. */
    static WrittenBytes during(LocalCluster nodes, Runnable action) throws IOException, InterruptedException {
        WrittenBytes before = sinceStart(nodes);
        action.run();
        WrittenBytes after = sinceStart(nodes);
        return new WrittenBytes(after.log - before.log, after.disk - before.disk);
    }

    private static WrittenBytes sinceStart(LocalCluster nodes) throws IOException, InterruptedException {
        return new WrittenBytes(
                Counters.averageMetric(nodes, "murmur_log_bytes_total"), Counters.averageWrittenBytes(nodes));
    }

    WrittenBytes plus(WrittenBytes other) {
        return new WrittenBytes(log + other.log, disk + other.disk);
    }

    WrittenBytes dividedBy(int divisor) {
        return new WrittenBytes(log / divisor, disk / divisor);
    }
}
