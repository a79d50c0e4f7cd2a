package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchRuntimeException;

import io.murmur.datatypes.page.RunResult;
import io.murmur.redis.session.CommandWorkerPool;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ScriptPlacementTest {

    private static final long MILLI = Duration.ofMillis(1).toNanos();

    private final LoopShare share = new LoopShare(System.nanoTime());
    private final ScriptPlacement placement = new ScriptPlacement(() -> share);

    private void assertMovesTo(CommandWorkerPool pool, RuntimeException thrown) {
        assertThat(RunResult.of(thrown)).isInstanceOf(RunResult.NeedWorker.class);
        assertThat(placement.workers()).isSameAs(pool);
    }

    @Test
    void onlyTheLimitOfSlowScriptsIsAnError() {
        assertThat(placement.start(false)).isEqualTo(10 * MILLI);
        assertMovesTo(CommandWorkerPool.SLOW_SCRIPTS, placement.onLimitExceeded());

        assertThat(placement.start(true)).isEqualTo(5000 * MILLI);
        assertThat(placement.onLimitExceeded()).hasMessageContaining("exceeded the time limit");
    }

    @Test
    void shortScriptLeavesABusyEventLoopWithoutWaitingForSlowScripts() {
        long laterNanos = System.nanoTime() + Duration.ofHours(1).toNanos();
        share.add(laterNanos, laterNanos + 100 * MILLI);

        assertMovesTo(CommandWorkerPool.SHORT_SCRIPTS, catchRuntimeException(() -> placement.start(false)));

        assertThat(placement.start(true)).isEqualTo(10 * MILLI);
        assertMovesTo(CommandWorkerPool.SLOW_SCRIPTS, placement.onLimitExceeded());
    }

    @Test
    void scriptOfALargeTransactionLeavesThePoolOfCommands() {
        assertThat(placement.workers()).isSameAs(CommandWorkerPool.COMMANDS);

        assertMovesTo(CommandWorkerPool.SLOW_SCRIPTS, catchRuntimeException(() -> placement.start(true)));
    }

    @Test
    void scriptsGetThreeQuartersOfAnEventLoop() {
        LoopShare loop = new LoopShare(0);
        int scripts = 0;
        for (long now = 0; now < 10_000 * MILLI; now += MILLI) {
            if (loop.isAvailable(now)) {
                loop.add(now, now + MILLI);
                scripts++;
            }
        }
        assertThat(scripts).isBetween(7500, 7550);
    }

    @Test
    void eventLoopRecoversSoonAfterAPauseDuringAScript() {
        LoopShare loop = new LoopShare(0);
        loop.add(0, 60_000 * MILLI);

        assertThat(loop.isAvailable(60_001 * MILLI)).isFalse();
        assertThat(loop.isAvailable(60_020 * MILLI)).isTrue();
    }
}
