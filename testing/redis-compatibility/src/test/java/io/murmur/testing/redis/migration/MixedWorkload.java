package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.testing.redis.migration.RedisRouter.Write;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** An application that writes {@link MixedData} throughout a migration, and switches on request. */
final class MixedWorkload implements AutoCloseable {

    /** The way back repeats this much of the time before the cut-over, and copies all keys if it finds a flush there. */
    private static final Duration REPEATED_TIME = Duration.ofSeconds(12);

    private final MigrationRun run;
    private final MixedData data;
    private final int keys;
    private final int writesPerSecond;
    private PacedWriter writer;

    /** When the first copy, which begins with a flush, was seen to be complete, or 0. */
    private long copiedNanos;

    /** Starts with little data. */
    MixedWorkload(MigrationRun run) throws IOException {
        this(run, 2000, 2000, 300);
    }

    /** Fills the source, and starts to write to it. */
    MixedWorkload(MigrationRun run, int keys, int largeElements, int writesPerSecond) throws IOException {
        this.run = run;
        this.data = new MixedData(run.source(), keys, largeElements);
        this.keys = keys;
        this.writesPerSecond = writesPerSecond;
        data.populate();
        this.writer = startWriter(new RedisRouter(run.source()));
    }

    private PacedWriter startWriter(RedisRouter router) {
        return new PacedWriter(router, writesPerSecond, data::nextWrites);
    }

    PacedWriter writer() {
        return writer;
    }

    /** Stops writing, runs an action, and writes to the source again. */
    void whileIdle(Runnable action) {
        writer.finish();
        action.run();
        writer = startWriter(new RedisRouter(run.source()));
    }

    /** Waits for more writes, and until Murmur has them. */
    void catchUp() throws IOException {
        writer.awaitWrites(100);
        run.catchUp();
        copiedNanos = copiedNanos == 0 ? System.nanoTime() : copiedNanos;
    }

    /** Cuts over under writes, compares both sides, and returns how long the application could not write. */
    Duration cutOver() throws IOException {
        Await.elapse(Duration.ofNanos(Math.max(0, copiedNanos + REPEATED_TIME.toNanos() - System.nanoTime())));
        data.keepSlidingKeys();
        writer.awaitWrites(writesPerSecond / 2);
        MigrateProcess command = run.cutOver();
        writer.close();
        Duration pause;
        // Until the comparison is over, only a key that it ignores may change.
        List<Write> write = List.of(Write.of("switched", "INCR $key"));
        try (PacedWriter switched = new PacedWriter(new RedisRouter(run.target().redisPort()), 50, size -> write)) {
            switched.awaitWrites(1);
            pause = switched.pauseAfter(writer);
        }
        command.awaitExit(0);
        run.migration().awaitExit(0);
        compare("switched");
        return pause;
    }

    /** Writes to Murmur, before and while {@code migrate reverse} runs. */
    void startReverse() throws IOException {
        writer = startWriter(new RedisRouter(run.target().redisPort()));
        writer.awaitWrites(100);
        run.reverse();
        writer.awaitWrites(100);
    }

    /** Stops writing to Murmur, cuts over to the source, and compares both sides. */
    void goBack() throws IOException {
        writer.finish();
        run.rollBack().awaitExit(0);
        run.migration().awaitExit(0);
        compare();
        try (RedisRouter router = new RedisRouter(run.source())) {
            assertThat(router.send(data.nextWrites(10))).as("accepted writes").isEqualTo(10);
        }
    }

    private void compare(String... ignoredPrefixes) throws IOException {
        Await.elapse(MixedData.SHORT_TTL);
        assertThat(run.assertEqual(ignoredPrefixes)).as("compared keys").isGreaterThan(keys * 8 / 10);
    }

    @Override
    public void close() {
        writer.close();
    }
}
