package io.murmur.node.memory;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The memory that is available to a process.
 *
 * @param limitBytes the limit of the process's container (cgroup), or {@code physicalBytes} if it has none
 */
public record MachineMemory(long physicalBytes, long limitBytes) {

    /** Returns the memory of this process. */
    public static MachineMemory detect() {
        long limitBytes =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        try {
            // The first line is "MemTotal: N kB".
            String total = Files.readAllLines(Path.of("/proc/meminfo")).getFirst();
            long physicalBytes = Long.parseLong(total.replaceAll("\\D", "")) << 10;
            return new MachineMemory(physicalBytes, Math.min(physicalBytes, limitBytes));
        } catch (IOException notLinux) {
            return new MachineMemory(limitBytes, limitBytes);
        }
    }

    /** Returns the default of the setting {@code memory}. Without a limit, other processes may share the machine. */
    public long defaultNodeBytes() {
        return limitBytes < physicalBytes ? limitBytes : Math.max(MemoryPlan.MIN_MEMORY_BYTES, physicalBytes / 4);
    }
}
