package io.murmur.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.control.CpuStats.Quota;
import io.murmur.redis.backend.NodeInfo.CpuTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CpuStatsTest {

    @TempDir
    private Path folder = Path.of(".");

    private CpuStats stats() {
        return new CpuStats(folder.resolve("self"), folder.resolve("cgroup"));
    }

    private void write(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content.replace(';', '\n') + "\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # /proc/self/cgroup                         | group with the lowest limit
            0::/                                        | cgroup
            0::/system.slice/murmur.service             | cgroup/system.slice/murmur.service
            0::/system.slice/murmur.service             | cgroup/system.slice
            3:cpuset:/other;2:cpu,cpuacct:/pod/node;0::/ | cgroup/cpu/pod/node
            1:cpu:/docker/invisible                     | cgroup/cpu
            """)
    void findsLowestLimitInBothCgroupVersions(String membership, String group) throws IOException {
        write("self/cgroup", membership);
        write("cgroup/system.slice/cpu.max", "max 100000");
        write("cgroup/system.slice/murmur.service/cpu.max", "90000 100000");
        write("cgroup/cpu/pod/cpu.cfs_quota_us", "-1");
        write("cgroup/cpu/pod/cpu.cfs_period_us", "100000");
        if (group.startsWith("cgroup/cpu")) {
            write(group + "/cpu.cfs_quota_us", "25000");
            write(group + "/cpu.cfs_period_us", "50000");
            write(group + "/cpu.stat", "nr_periods 40;nr_throttled 10;throttled_time 1500000000");
        } else {
            write(group + "/cpu.max", "25000 50000");
            write(group + "/cpu.stat", "usage_usec 7;nr_periods 40;nr_throttled 10;throttled_usec 1500000");
        }

        assertThat(stats().quota()).isEqualTo(new Quota(0.5, 40, 10, 1.5));
    }

    @Test
    void keepsWaitingTimeOfEndedThreads() throws IOException {
        CpuStats stats = stats();
        write("self/task/1/schedstat", "5 1000000000 9");
        write("self/task/2/schedstat", "5 2000000000 9");
        assertThat(stats.waitSeconds()).hasValue(3);

        Files.delete(folder.resolve("self/task/2/schedstat"));
        write("self/task/1/schedstat", "5 1500000000 9");

        assertThat(stats.waitSeconds()).hasValue(3.5);
    }

    @Test
    void readsUserAndSystemTime() throws IOException {
        write("self/stat", "7 (my java) S 1 7 7 0 -1 4194304 90 0 0 0 250 75 0 0 20 0");

        assertThat(stats().used()).hasValue(new CpuTime(2.5, 0.75));
    }

    @Test
    void reportsNothingOutsideLinux() {
        assertThat(stats().used()).isEmpty();
        assertThat(stats().waitSeconds()).isEmpty();
        assertThat(stats().quota()).isEqualTo(new Quota(Runtime.getRuntime().availableProcessors(), 0, 0, 0));
    }
}
