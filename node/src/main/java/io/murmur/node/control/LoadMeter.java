package io.murmur.node.control;

import com.sun.management.OperatingSystemMXBean;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Latencies;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintShard;
import io.murmur.model.Clock;
import io.murmur.node.memory.MachineMemory;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.runtime.StoreCounters;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Measures this node's load since the previous measurement. Each caller needs its own instance, and measurements must
 * not overlap.
 */
public final class LoadMeter {

    private final List<EngineShard> shards;
    private final ReplicaStore store;
    private final Clock clock;
    private Latencies previous = new Latencies();
    private long previousNanos;
    private CpuSample previousCpu = CpuSample.take();

    public LoadMeter(List<EngineShard> shards, ReplicaStore store, Clock clock) {
        this.shards = shards;
        this.store = store;
        this.clock = clock;
        this.previousNanos = clock.monotonicNanos();
    }

    /** The statistics of one shard, collected on its event loop. */
    private record ShardLoad(Latencies latencies, long hints, long partitionsToRepair) {
        static ShardLoad of(EngineShard shard) {
            HintShard hints = shard.hints().hintStore();
            return new ShardLoad(
                    shard.latencies().snapshot(),
                    hints == null ? 0 : hints.statistics().get(HintCounter.QUEUED),
                    shard.sync().unverifiedPartitions());
        }
    }

    /**
     * Measures the load since the previous call. The result's bootstrap progress is always 0.
     *
     * @param executor completes the future, and reads {@code /proc}, so that no shard has to
     */
    public CompletableFuture<EndpointLoad> measure(Executor executor) {
        return EngineShard.queryAll(shards, ShardLoad::of).thenApplyAsync(this::load, executor);
    }

    private synchronized EndpointLoad load(List<ShardLoad> parts) {
        Latencies all = new Latencies();
        parts.forEach(part -> all.add(part.latencies()));
        long now = clock.monotonicNanos();
        StoreCounters stored = store.counters();
        CpuSample cpu = CpuSample.take();
        CpuSample before = previousCpu;
        Latencies recent = all.since(previous);
        double seconds = Math.max(1, (now - previousNanos) / 1e9);
        double busyCores = (cpu.usedNanos() - before.usedNanos()) / 1e9 / seconds;
        double throttled = (cpu.quota().throttledPeriods() - before.quota().throttledPeriods())
                / (double) Math.max(1, cpu.quota().periods() - before.quota().periods());
        previous = all;
        previousNanos = now;
        previousCpu = cpu;
        Runtime runtime = Runtime.getRuntime();
        return new EndpointLoad(
                stored.tableBytes() + stored.memtableBytes(),
                (long) Math.ceil(recent.requests() / seconds),
                recent.quantileMicros(0.99),
                parts.stream().mapToLong(ShardLoad::hints).sum(),
                0,
                new Vitals(
                        (long) Math.ceil(recent.errors() / seconds),
                        percent(busyCores / cpu.quota().cores()),
                        percent(throttled),
                        Math.round(100 * (cpu.waitSeconds() - before.waitSeconds()) / seconds),
                        MachineMemory.readProcStatus("RssAnon").orElse(runtime.totalMemory()),
                        store.diskSpace().freeBytes(),
                        store.diskSpace().totalBytes(),
                        parts.stream().mapToLong(ShardLoad::partitionsToRepair).sum()));
    }

    private static long percent(double fraction) {
        return Math.clamp(Math.round(100 * fraction), 0, 100);
    }

    private record CpuSample(long usedNanos, double waitSeconds, CpuStats.Quota quota) {

        static CpuSample take() {
            return new CpuSample(
                    ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                            ? system.getProcessCpuTime()
                            : 0,
                    CpuStats.THIS_PROCESS.waitSeconds().orElse(0),
                    CpuStats.THIS_PROCESS.quota());
        }
    }
}
