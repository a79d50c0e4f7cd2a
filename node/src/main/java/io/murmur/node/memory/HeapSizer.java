package io.murmur.node.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps G1's heap at the size that {@link HeapPolicy} chooses. On its own, G1 grows the heap to gigabytes for megabytes
 * of data, and it has no soft limit. However, each marking cycle resizes the heap to match two free-space ratios, which
 * can be changed at run time. This class adjusts them, and requests a concurrent cycle if the size is far off.
 *
 * <p>An allocation that does not fit still expands the heap, up to its maximum size (docs/design/performance.md#heap).
 */
public final class HeapSizer {

    /** The option with which the launcher slows G1's own expansion, and so leaves sizing to this class. */
    private static final String JVM_OPTION = "-XX:G1ExpandByPercentOfAvailable=0";

    /** Far below the size of an object that G1 would place in the old generation. */
    private static final int GARBAGE_BYTES = 64 << 10;

    private final ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    private final HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    private final MemoryPoolMXBean old = pool("G1 Old Gen");
    private final MemoryPoolMXBean survivors = pool("G1 Survivor Space");
    private final GarbageCollectorMXBean youngCollector;
    private final HeapPolicy policy;
    private final LongSupplier operations;
    private int freePercent;

    /** Keeps the JIT compiler from eliminating the allocations of {@link #evacuate}. */
    volatile byte[] garbage = {};

    private HeapSizer(GarbageCollectorMXBean youngCollector, int shards, LongSupplier operations) {
        this.operations = operations;
        this.youngCollector = youngCollector;
        long regionBytes = Long.parseLong(vm.getVMOption("G1HeapRegionSize").getValue());
        this.policy = new HeapPolicy(shards, regionBytes, Runtime.getRuntime().maxMemory());
    }

    /**
     * Starts on a daemon thread. Does nothing unless the JVM runs G1 with the launcher's heap options.
     *
     * @param operations returns the number of reads and writes that the node has served; must be thread-safe
     */
    public static void start(int shards, LongSupplier operations) {
        List<String> options = ManagementFactory.getRuntimeMXBean().getInputArguments();
        if (!options.contains(JVM_OPTION) || !options.contains(MappedFileReleaser.JVM_OPTION)) {
            return;
        }
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector.getName().equals("G1 Young Generation")) {
                var _ = Executors.newSingleThreadScheduledExecutor(
                                Thread.ofPlatform().name("heap-sizer").daemon().factory())
                        .scheduleWithFixedDelay(
                                new HeapSizer(collector, shards, operations)::adjust,
                                0,
                                HeapPolicy.SAMPLE_MILLIS,
                                TimeUnit.MILLISECONDS);
            }
        }
    }

    private static MemoryPoolMXBean pool(String name) {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals(name))
                .findAny()
                .orElseThrow();
    }

    private void adjust() {
        HeapPolicy.Decision decision = policy.decide(new HeapPolicy.Sample(
                Runtime.getRuntime().totalMemory(),
                old.getUsage().getUsed(),
                survivors.getUsage().getUsed(),
                old.getCollectionUsage().getUsed(),
                youngCollector.getCollectionCount(),
                threads.getTotalThreadAllocatedBytes() - threads.getCurrentThreadAllocatedBytes(),
                operations.getAsLong()));
        if (decision.freePercent() != freePercent) {
            freePercent = decision.freePercent();
            // The JVM rejects a minimum above the maximum, even between two calls.
            vm.setVMOption("MaxHeapFreeRatio", "100");
            vm.setVMOption("MinHeapFreeRatio", String.valueOf(freePercent));
            vm.setVMOption("MaxHeapFreeRatio", String.valueOf(freePercent));
        }
        switch (decision.action()) {
            case NONE -> {}
            case MARK -> System.gc();
            case EVACUATE -> evacuate();
        }
    }

    /** Fills the young generation. The JVM has no other way to compact old regions without a full collection. */
    private void evacuate() {
        long collections = youngCollector.getCollectionCount();
        long heapBytes = Runtime.getRuntime().totalMemory();
        for (long bytes = 0;
                bytes < heapBytes && youngCollector.getCollectionCount() == collections;
                bytes += GARBAGE_BYTES) {
            garbage = new byte[GARBAGE_BYTES];
        }
    }
}
