package io.murmur.migration.progress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.migration.data.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProgressReporterTest {
    private final StringWriter text = new StringWriter();
    private Progress progress = copying(0);

    private static Progress copying(long keys) {
        return new Progress(Progress.Phase.COPYING, keys, 100, keys << 10, 0, 0, 0, Duration.ZERO, 0, 1);
    }

    private ProgressReporter reporter(boolean isTerminal) {
        return new ProgressReporter(() -> progress, () -> 3, new MigrationOutput(new PrintWriter(text), isTerminal));
    }

    @Test
    void logsEachPhaseAndEveryTenSeconds() {
        try (ProgressReporter reporter = reporter(false)) {
            for (int second = 0; second <= 12; second++) {
                progress = copying(second * 2L);
                reporter.sample(TimeUnit.SECONDS.toNanos(second));
            }
            progress = new Progress(Progress.Phase.FOLLOWING, 100, 100, 0, 0, 7, 2048, Duration.ofMillis(1500), 4, 1);
            reporter.sample(TimeUnit.SECONDS.toNanos(13));
        }
        assertThat(text.toString().lines())
                .containsExactly(
                        "copying: 0 of about 100 keys, 0 B",
                        "copying: 20 of about 100 keys, 20 KiB, about 40 s left",
                        "following: 7 changes applied, lag 1.5 s (2 KiB), 4 keys to copy");
    }

    @Test
    void replacesTheLineInATerminal() {
        try (ProgressReporter reporter = reporter(true)) {
            reporter.sample(0);
            progress = copying(1);
            reporter.sample(1);
        }
        assertThat(text.toString())
                .contains("\r", "copying: 0 of", "copying: 1 of")
                .doesNotContain("\n");
    }

    @Test
    void servesMetrics() throws IOException {
        progress = copying(20);
        try (ProgressReporter reporter = reporter(false);
                MigrationMetricsServer server =
                        new MigrationMetricsServer(new InetSocketAddress("localhost", 0), reporter);
                InputStream in = URI.create("http://localhost:" + server.port() + "/metrics")
                        .toURL()
                        .openStream()) {
            assertThat(new String(in.readAllBytes(), UTF_8).lines())
                    .contains(
                            "murmur_migration_phase{phase=\"copying\"} 1",
                            "murmur_migration_phase{phase=\"following\"} 0",
                            "murmur_migration_copied_keys 20",
                            "murmur_migration_remaining_seconds NaN",
                            "# TYPE murmur_migration_retries_total counter",
                            "murmur_migration_retries_total 3");
        }
    }
}
