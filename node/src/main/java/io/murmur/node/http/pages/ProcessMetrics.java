package io.murmur.node.http.pages;

import com.google.common.collect.Maps;
import com.sun.management.UnixOperatingSystemMXBean;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The process and its JVM, under the names that Prometheus' own clients give. What the machine does not tell is left out. */
final class ProcessMetrics {

    private static final Path STATUS = Path.of("/proc/self/status");

    private ProcessMetrics() {}

    static void write(Scrape page) {
        process(page);
        memory(page);
        threads(page);
    }

    private static void process(Scrape page) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            page.counter(
                    "process_cpu_seconds_total",
                    "Processor time that the process has used.",
                    system.getProcessCpuTime() / 1e9);
            page.gauge("process_open_fds", "Files and sockets that are open.", system.getOpenFileDescriptorCount());
            page.gauge("process_max_fds", "Files and sockets that may be open.", system.getMaxFileDescriptorCount());
        }
        page.gauge(
                "process_start_time_seconds",
                "When the process started, in seconds since 1970.",
                ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
        ofStatus("VmRSS")
                .ifPresent(bytes -> page.gauge(
                        "process_resident_memory_bytes", "Memory of the machine that the process is in.", bytes));
        ofStatus("VmSize")
                .ifPresent(bytes ->
                        page.gauge("process_virtual_memory_bytes", "Addresses that the process has reserved.", bytes));
    }

    /** In bytes, where Linux tells. */
    private static OptionalLong ofStatus(String name) {
        try {
            Matcher line =
                    Pattern.compile("(?m)^" + name + ":\\s+(\\d{1,15}) kB$").matcher(Files.readString(STATUS));
            return line.find() ? OptionalLong.of(Long.parseLong(line.group(1)) << 10) : OptionalLong.empty();
        } catch (IOException e) {
            return OptionalLong.empty();
        }
    }

    private static void memory(Scrape page) {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        Map<String, MemoryUsage> areas =
                Map.of("heap", memory.getHeapMemoryUsage(), "nonheap", memory.getNonHeapMemoryUsage());
        page.gauge("jvm_memory_used_bytes", "Memory in use.", "area", areas, MemoryUsage::getUsed);
        page.gauge("jvm_memory_committed_bytes", "Memory that the JVM has.", "area", areas, MemoryUsage::getCommitted);
        page.gauge(
                "jvm_memory_max_bytes",
                "Memory that it may have; -1 for no bound.",
                "area",
                areas,
                MemoryUsage::getMax);
        page.gauge(
                "jvm_buffer_pool_used_bytes",
                "Memory of buffers outside of the heap.",
                "pool",
                Maps.uniqueIndex(
                        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class), BufferPoolMXBean::getName),
                BufferPoolMXBean::getMemoryUsed);
        page.summary(
                "jvm_gc_collection_seconds",
                "Time spent collecting garbage, and how often.",
                "gc",
                Maps.uniqueIndex(ManagementFactory.getGarbageCollectorMXBeans(), GarbageCollectorMXBean::getName),
                collector -> Math.max(0, collector.getCollectionTime()) / 1e3,
                collector -> Math.max(0, collector.getCollectionCount()));
    }

    private static void threads(Scrape page) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        page.gauge("jvm_threads_current", "Threads.", threads.getThreadCount());
        page.gauge("jvm_threads_daemon", "Threads that do not keep the process alive.", threads.getDaemonThreadCount());
        page.gauge("jvm_threads_peak", "The most threads there were.", threads.getPeakThreadCount());
        ClassLoadingMXBean classes = ManagementFactory.getClassLoadingMXBean();
        page.gauge("jvm_classes_currently_loaded", "Classes.", classes.getLoadedClassCount());
        page.info(
                "jvm_info",
                "The Java virtual machine, always 1.",
                Labels.of(
                        "runtime", System.getProperty("java.runtime.name", ""),
                        "vendor", System.getProperty("java.vm.vendor", ""),
                        "version", System.getProperty("java.runtime.version", "")));
    }
}
