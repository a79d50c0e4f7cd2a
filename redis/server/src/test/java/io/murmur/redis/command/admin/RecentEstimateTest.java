package io.murmur.redis.command.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RecentEstimateTest {

    private long nanos;
    private final RecentEstimate<String> recent = new RecentEstimate<>(() -> nanos);
    private final CompletableFuture<String> slow = new CompletableFuture<>();

    @Test
    void prefersNewEstimate() {
        recent.get(() -> completedFuture("old")).join();

        assertThat(recent.get(() -> completedFuture("new"))).isCompletedWithValue("new");
    }

    @Test
    void returnsRecentEstimateWhileOneSlowEstimateRuns() {
        recent.get(() -> completedFuture("old")).join();

        assertThat(recent.get(() -> slow).join()).isEqualTo("old");
        assertThat(recent.get(() -> completedFuture("concurrent")).join()).isEqualTo("old");

        slow.complete("slow");
        assertThat(recent.get(CompletableFuture::new).join()).isEqualTo("slow");
    }

    @Test
    void waitsForSlowEstimateIfPreviousIsTooOld() {
        recent.get(() -> completedFuture("old")).join();
        nanos += Duration.ofSeconds(61).toNanos();
        CompletableFuture<String> waiting = recent.get(() -> slow);

        // This call accepts the old estimate, so its reply shows that the limit on the wait has passed.
        nanos = 0;
        assertThat(recent.get(() -> slow).join()).isEqualTo("old");
        slow.complete("slow");

        assertThat(waiting).isCompletedWithValue("slow");
    }

    @Test
    void estimatesAgainAfterFailure() {
        assertThat(recent.get(() -> failedFuture(new IllegalStateException()))).isCompletedExceptionally();

        assertThat(recent.get(() -> completedFuture("new"))).isCompletedWithValue("new");
    }
}
