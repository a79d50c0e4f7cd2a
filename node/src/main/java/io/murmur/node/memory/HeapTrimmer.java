package io.murmur.node.memory;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Shrinks a heap that has grown far beyond its live data. Under steady load, G1 grows the heap to reduce GC time, even
 * to gigabytes for megabytes of data. It shrinks the heap only after a marking cycle, which starts only when the heap
 * is about half full. This class therefore requests concurrent marking cycles.
 */
public final class HeapTrimmer {

    /** The JVM option that trimming requires. Without it, an explicit GC would pause the node. */
    public static final String JVM_OPTION = "-XX:+ExplicitGCInvokesConcurrent";

    /**
     * The heap is trimmed only if it exceeds both this size and {@link #MAX_HEAP_RATIO} times the old generation's
     * usage.
     */
    private static final long MIN_HEAP_BYTES = 384L << 20;

    private static final int MAX_HEAP_RATIO = 3;
    private static final long INTERVAL_SECONDS = 5;

    private HeapTrimmer() {}

    /**
     * Starts periodic trimming on a daemon thread. Does nothing unless the collector is G1.
     *
     * @param isEnabled returns whether saving memory currently matters more than saving CPU time
     */
    public static void start(BooleanSupplier isEnabled) {
        if (!ManagementFactory.getRuntimeMXBean().getInputArguments().contains(JVM_OPTION)) {
            return;
        }
        ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals("G1 Old Gen"))
                .findAny()
                .ifPresent(old -> Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform()
                                .name("heap-trimmer")
                                .daemon()
                                .factory())
                        .scheduleWithFixedDelay(
                                () -> trim(old, isEnabled), INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS));
    }

    private static void trim(MemoryPoolMXBean old, BooleanSupplier isEnabled) {
        if (isEnabled.getAsBoolean()
                && Runtime.getRuntime().totalMemory()
                        > Math.max(
                                MIN_HEAP_BYTES, MAX_HEAP_RATIO * old.getUsage().getUsed())) {
            System.gc();
        }
    }
}
