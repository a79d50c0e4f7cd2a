package io.murmur.benchmarks.memory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The memory usage of a process, as reported by Linux.
 *
 * @param residentBytes the resident set size, including mapped files
 * @param anonymousBytes the resident memory that is not backed by files: heap, stacks and buffers
 */
public record ProcessMemory(long residentBytes, long anonymousBytes) {

    private static final int KIB = 1024;

    static ProcessMemory of(ProcessHandle process) throws IOException {
        return parse(status(process));
    }

    /** Returns the highest resident set size that a process has had. */
    public static long peakResidentBytes(ProcessHandle process) throws IOException {
        return bytes(status(process), "VmHWM:");
    }

    private static List<String> status(ProcessHandle process) throws IOException {
        Path status = Path.of("/proc", String.valueOf(process.pid()), "status");
        try {
            return Files.readAllLines(status);
        } catch (IOException e) {
            throw new IOException("the memory of process " + process.pid() + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Parses the lines of {@code /proc/PID/status}. */
    static ProcessMemory parse(List<String> status) throws IOException {
        return new ProcessMemory(bytes(status, "VmRSS:"), bytes(status, "RssAnon:"));
    }

    private static long bytes(List<String> status, String name) throws IOException {
        for (String line : status) {
            if (line.startsWith(name) && line.endsWith(" kB")) {
                return KIB
                        * Long.parseLong(line.substring(name.length(), line.length() - " kB".length())
                                .strip());
            }
        }
        throw new IOException("there is no " + name + " line in /proc/PID/status");
    }
}
