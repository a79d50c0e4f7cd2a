package io.murmur.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class DiskMonitorTest {
    private final Queue<Runnable> logThread = new ArrayDeque<>();
    private final List<Runnable> reports = new ArrayList<>();
    private final DiskMonitor monitor = new DiskMonitor(logThread::add, () -> {}, reports::add);

    private void check(int times) {
        for (int i = 0; i < times; i++) {
            monitor.check();
        }
    }

    @Test
    void reportsStallOnceAndRecovers() {
        check(46);
        assertThat(monitor.problem()).contains("has not completed a write for 45 s");
        assertThat(reports).hasSize(1);
        assertThat(logThread).hasSize(1);

        logThread.remove().run();
        check(1);
        assertThat(monitor.problem()).isNull();
        assertThat(reports).hasSize(2);
    }

    @Test
    void toleratesSlowDisk() {
        for (int probe = 0; probe < 3; probe++) {
            check(5);
            assertThat(monitor.problem()).isNull();
            logThread.remove().run();
        }
        assertThat(reports).isEmpty();
    }
}
