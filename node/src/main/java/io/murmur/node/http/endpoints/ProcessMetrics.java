package io.murmur.node.http.endpoints;

import com.google.common.collect.Maps;
import com.sun.management.UnixOperatingSystemMXBean;
import io.murmur.node.control.CpuStats;
import io.murmur.node.memory.MachineMemory;
import io.prometheus.metrics.model.snapshots.Labels;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.ThreadMXBean;
import java.util.Map;

/**
 * Exports process and JVM metrics under the standard Prometheus names. Omits metrics that the platform does not
 * provide.
 */
final class ProcessMetrics {

    private ProcessMetrics() {}

    static void write(Scrape scrape) {
        process(scrape);
        cpu(scrape);
        memory(scrape);
        threads(scrape);
    }

    private static void process(Scrape scrape) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            scrape.counter(
                    "process_cpu_seconds_total", "CPU time used by the process.", system.getProcessCpuTime() / 1e9);
            scrape.gauge("process_open_fds", "Open file descriptors.", system.getOpenFileDescriptorCount());
            scrape.gauge(
                    "process_max_fds", "Maximum number of open file descriptors.", system.getMaxFileDescriptorCount());
        }
        scrape.gauge(
                "process_start_time_seconds",
                "Process start time in seconds since the Unix epoch.",
                ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
        MachineMemory.readProcStatus("VmRSS")
                .ifPresent(bytes -> scrape.gauge("process_resident_memory_bytes", "Resident memory size.", bytes));
        MachineMemory.readProcStatus("VmSize")
                .ifPresent(bytes -> scrape.gauge("process_virtual_memory_bytes", "Virtual memory size.", bytes));
    }

    private static void cpu(Scrape scrape) {
        CpuStats.THIS_PROCESS
                .waitSeconds()
                .ifPresent(seconds -> scrape.counter(
                        "murmur_cpu_wait_seconds_total",
                        "Time for which threads were ready to run but had no core.",
                        seconds));
        CpuStats.Quota quota = CpuStats.THIS_PROCESS.quota();
        scrape.gauge(
                "murmur_cpu_limit_cores",
                "The CPU limit of the container or service, or else the number of cores.",
                quota.cores());
        scrape.counter(
                "murmur_cpu_periods_total",
                "Scheduling periods in which the process has run under a CPU limit.",
                quota.periods());
        scrape.counter(
                "murmur_cpu_throttled_periods_total",
                "Scheduling periods in which the CPU limit was reached.",
                quota.throttledPeriods());
        scrape.counter(
                "murmur_cpu_throttled_seconds_total",
                "Time for which the CPU limit stopped the process, summed over all cores.",
                quota.throttledSeconds());
    }

    private static void memory(Scrape scrape) {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        Scrape.Labelled<MemoryUsage> byArea = scrape.by(
                "area", Map.of("heap", memory.getHeapMemoryUsage(), "nonheap", memory.getNonHeapMemoryUsage()));
        byArea.gauge("jvm_memory_used_bytes", "Memory in use.", MemoryUsage::getUsed);
        byArea.gauge("jvm_memory_committed_bytes", "Memory committed by the JVM.", MemoryUsage::getCommitted);
        byArea.gauge("jvm_memory_max_bytes", "Maximum memory, or -1 if unlimited.", MemoryUsage::getMax);
        scrape.by(
                        "pool",
                        Maps.uniqueIndex(
                                ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class),
                                BufferPoolMXBean::getName))
                .gauge(
                        "jvm_buffer_pool_used_bytes",
                        "Memory used by off-heap buffer pools.",
                        BufferPoolMXBean::getMemoryUsed);
        scrape.by(
                        "gc",
                        Maps.uniqueIndex(
                                ManagementFactory.getGarbageCollectorMXBeans(), GarbageCollectorMXBean::getName))
                .summary(
                        "jvm_gc_collection_seconds",
                        "Time spent in garbage collection.",
                        collector -> Math.max(0, collector.getCollectionTime()) / 1e3,
                        collector -> Math.max(0, collector.getCollectionCount()));
    }

    private static void threads(Scrape scrape) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        scrape.gauge("jvm_threads_current", "Live threads.", threads.getThreadCount());
        scrape.gauge("jvm_threads_daemon", "Live daemon threads.", threads.getDaemonThreadCount());
        scrape.gauge("jvm_threads_peak", "Peak number of live threads.", threads.getPeakThreadCount());
        ClassLoadingMXBean classes = ManagementFactory.getClassLoadingMXBean();
        scrape.gauge("jvm_classes_currently_loaded", "Currently loaded classes.", classes.getLoadedClassCount());
        scrape.info(
                "jvm_info",
                "JVM version information; the value is always 1.",
                Labels.of(
                        "runtime", System.getProperty("java.runtime.name", ""),
                        "vendor", System.getProperty("java.vm.vendor", ""),
                        "version", System.getProperty("java.runtime.version", "")));
    }
}
