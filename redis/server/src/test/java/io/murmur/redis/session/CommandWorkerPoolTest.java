package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CommandWorkerPoolTest {

    /** The last task races with the growth of the pool. */
    @Test
    void waitingScriptsLetAnotherRun() throws Exception {
        for (int round = 0; round < 2_000; round++) {
            runBesideWaitingScripts();
        }
    }

    private static void runBesideWaitingScripts() throws Exception {
        CommandWorkerPool pool = CommandWorkerPool.SLOW_SCRIPTS;
        CompletableFuture<Boolean> listing = new CompletableFuture<>();
        List<CompletableFuture<?>> scripts = new ArrayList<>();
        try {
            for (int i = 0; i < CommandWorkerPool.THREAD_COUNT; i++) {
                scripts.add(CompletableFuture.runAsync(() -> CommandWorkerPool.await(listing), pool));
            }

            assertThat(CompletableFuture.supplyAsync(() -> "ran", pool).get(30, TimeUnit.SECONDS))
                    .isEqualTo("ran");
        } finally {
            listing.complete(true);
            scripts.forEach(CompletableFuture::join);
        }
    }
}
