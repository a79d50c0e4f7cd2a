package io.murmur.node.memory;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /** Reads a size in bytes from {@code /proc/self/status}. Returns empty if it is unavailable. */
    public static OptionalLong readProcStatus(String name) {
        try {
            Matcher line = Pattern.compile("(?m)^" + name + ":\\s+(\\d{1,15}) kB$")
                    .matcher(Files.readString(Path.of("/proc/self/status")));
            return line.find() ? OptionalLong.of(Long.parseLong(line.group(1)) << 10) : OptionalLong.empty();
        } catch (IOException e) {
            return OptionalLong.empty();
        }
    }
}
