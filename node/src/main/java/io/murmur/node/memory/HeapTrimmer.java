package io.murmur.node.memory;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Trimmer of a heap that has grown far beyond what it holds. Under a steady load G1 lets a heap grow as long as that saves time, to gigabytes for a cache of megabytes. It shrinks
 * the heap only after marking, which it begins only when the heap is about half full. So this asks for a marking, which runs beside the node's work.
 */
public final class HeapTrimmer {

    /** Option of the JVM without which nothing is trimmed: a collection that is asked for would stop the node. */
    public static final String JVM_OPTION = "-XX:+ExplicitGCInvokesConcurrent";

    /** A heap may be so large in any case, and so many times what its old generation holds. */
    private static final long FREE_BYTES = 384L << 20;

    private static final int MAX_TIMES = 3;
    private static final long EVERY_SECONDS = 5;

    private HeapTrimmer() {}

    /**
     * Trims until the process ends, on a thread of its own. Does nothing under other collectors than G1.
     *
     * @param isWanted whether memory counts more than processor time just now
     */
    public static void start(BooleanSupplier isWanted) {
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
                                () -> trim(old, isWanted), EVERY_SECONDS, EVERY_SECONDS, TimeUnit.SECONDS));
    }

    private static void trim(MemoryPoolMXBean old, BooleanSupplier isWanted) {
        if (isWanted.getAsBoolean()
                && Runtime.getRuntime().totalMemory()
                        > Math.max(FREE_BYTES, MAX_TIMES * old.getUsage().getUsed())) {
            System.gc();
        }
    }
}
