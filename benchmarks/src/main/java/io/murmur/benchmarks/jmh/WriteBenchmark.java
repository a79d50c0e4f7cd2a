package io.murmur.benchmarks.jmh;

import io.murmur.model.Durability;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Measures one shard's write throughput, including group commit, flushes and compaction. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Fork(value = 1, jvmArgsAppend = "--enable-native-access=ALL-UNNAMED")
@Warmup(iterations = 3, time = 3)
@Measurement(iterations = 5, time = 3)
public class WriteBenchmark {

    private static final int BURST = 4096;
    private static final int KEYS = 1_000_000;

    @Param({"1", "64", "1024"})
    private int inFlight = 1;

    @Param({"FSYNC", "INTERVAL"})
    private Durability durability = Durability.FSYNC;

    private @Nullable BenchmarkStore store;
    private int next;

    @Setup
    public void open() throws IOException {
        store = new BenchmarkStore(KEYS, 64L << 20, 256L << 20);
    }

    @TearDown
    public void close() throws Exception {
        if (store != null) {
            store.close();
        }
    }

    @Benchmark
    @OperationsPerInvocation(BURST)
    public void write() {
        if (store != null) {
            store.write(next, BURST, inFlight, durability);
            next += BURST;
        }
    }
}
