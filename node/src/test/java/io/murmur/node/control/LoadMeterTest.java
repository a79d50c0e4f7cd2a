package io.murmur.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.engine.Latencies;
import io.murmur.engine.Latencies.Operation;
import io.murmur.model.stats.DurationBuckets;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the request rate and the p99 latency of a measurement interval. */
class LoadMeterTest {

    private static final long[] BOUNDS_MICROS = DurationBuckets.METRICS.boundsMicros();

    @TempDir
    private Path folder = Path.of(".");

    private final Latencies latencies = new Latencies();

    private void recordRequests(Operation operation, long micros, int times) {
        for (int i = 0; i < times; i++) {
            latencies.record(operation, micros * 1000);
        }
    }

    @Test
    void countsOnlyRequestsSinceSnapshot() {
        recordRequests(Operation.GET, 400_000, 1000);
        Latencies before = latencies.snapshot();
        recordRequests(Operation.GET, 700, 40);
        recordRequests(Operation.PUT, 700, 60);

        Latencies recent = latencies.since(before);

        assertThat(recent.requests()).isEqualTo(100);
        assertThat(recent.quantileMicros(0.99)).isBetween(501L, 1000L);
    }

    @Test
    void p99IgnoresOutliersBelowOnePercent() {
        recordRequests(Operation.PUT, 80, 980);
        recordRequests(Operation.PUT, 20_000, 20);
        assertThat(latencies.quantileMicros(0.99)).isBetween(10_001L, 25_000L);

        recordRequests(Operation.PUT, 80, 19_000);
        assertThat(latencies.quantileMicros(0.99)).isLessThanOrEqualTo(100);
    }

    @Test
    void measuresNodeLoadSincePreviousMeasurement() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                MurmurClient client = cluster.client()) {
            Node node = cluster.node("a");
            LoadMeter meter = new LoadMeter(node.shards(), node.store(), node.clock());
            for (int key = 0; key < 50; key++) {
                TestCluster.strings(client).put("key-" + key, "value");
            }

            EndpointLoad load = meter.measure(Runnable::run).join();
            assertThat(load.requestsPerSecond()).isPositive();
            assertThat(load.p99Micros()).isPositive();
            assertThat(load.storedBytes()).isGreaterThan(50 * 5);
            Vitals vitals = Objects.requireNonNull(load.vitals());
            assertThat(vitals.memoryBytes()).isPositive();
            assertThat(vitals.diskFreeBytes()).isBetween(1L, vitals.diskBytes());
            assertThat(vitals.errorsPerSecond()).isZero();
            assertThat(meter.measure(Runnable::run).join().requestsPerSecond())
                    .as("no requests since the previous measurement")
                    .isZero();
        }
    }

    @Test
    void excludesRingLookups() {
        recordRequests(Operation.GET_RING, 900_000, 50);

        assertThat(latencies.requests()).isZero();
        assertThat(latencies.quantileMicros(0.99)).isZero();
    }

    @Test
    void reportsAP99OfManySeconds() {
        recordRequests(Operation.GET, 18_000_000, 3);

        assertThat(latencies.quantileMicros(0.99)).isBetween(18_000_000L, 20_000_000L);
    }

    @Test
    void capsP99AtHighestBucketBound() {
        recordRequests(Operation.GET, 90_000_000, 3);

        assertThat(latencies.quantileMicros(0.99)).isEqualTo(BOUNDS_MICROS[BOUNDS_MICROS.length - 1]);
    }
}
