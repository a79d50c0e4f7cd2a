package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CommandWorkerPoolTest {

    @Test
    void waitingScriptsLetAnotherRun() throws Exception {
        CommandWorkerPool pool = CommandWorkerPool.SLOW_SCRIPTS;
        CompletableFuture<Boolean> listing = new CompletableFuture<>();
        try {
            for (int i = 0; i < CommandWorkerPool.THREAD_COUNT; i++) {
                pool.execute(() -> CommandWorkerPool.await(listing));
            }

            assertThat(CompletableFuture.supplyAsync(() -> "ran", pool).get(30, TimeUnit.SECONDS))
                    .isEqualTo("ran");
        } finally {
            listing.complete(true);
        }
    }
}
