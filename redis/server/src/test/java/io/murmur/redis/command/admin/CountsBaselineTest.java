package io.murmur.redis.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeInfo.Usage;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the cache counters that INFO reports after CONFIG RESETSTAT. */
class CountsBaselineTest {

    private Usage usage = Usage.NONE;
    private final CountsBaseline baseline =
            new CountsBaseline(() -> CompletableFuture.completedFuture(Map.of("a", usage)));

    private Map<String, CacheCounts> reportedAt(long hits, long misses, long expired, long evicted) {
        usage = new Usage(new CacheCounts(hits, misses, expired, evicted), 0);
        return baseline.sinceReset().join();
    }

    @Test
    void countsFromZeroAfterReset() {
        assertThat(reportedAt(10, 20, 3, 40)).containsEntry("a", new CacheCounts(10, 20, 3, 40));

        baseline.reset().join();

        assertThat(reportedAt(11, 22, 6, 44)).containsEntry("a", new CacheCounts(1, 2, 3, 4));
    }

    @Test
    void dropsBaselineOfRestartedCounter() {
        reportedAt(10, 20, 3, 40);
        baseline.reset().join();

        assertThat(reportedAt(11, 20, 3, 5)).containsEntry("a", new CacheCounts(1, 0, 0, 5));
        assertThat(reportedAt(11, 20, 3, 50)).containsEntry("a", new CacheCounts(1, 0, 0, 50));
    }
}
