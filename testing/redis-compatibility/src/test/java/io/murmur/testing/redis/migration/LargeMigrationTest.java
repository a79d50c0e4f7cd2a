package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisRelease.REDIS_8_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Migrates keys of all types, a long list and a large sorted set under writes, and prints the time of each step. At
 * full scale there are 2,000 writes a second, a million keys, and a million elements in each of those two collections.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("scale")
class LargeMigrationTest {

    private static final int SIZE = Scale.of(5000, 1_000_000);
    private static final int WRITES_PER_SECOND = Scale.of(2000);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);
    private static final Duration TIMEOUT = Duration.ofMinutes(3).plusMillis(2L * SIZE);

    private final NodeProcesses nodes = MigrationRun.startNodes("-Xmx1g", "-da:io.murmur...");
    private final Stopwatch stopwatch = Stopwatch.createStarted();

    LargeMigrationTest() throws IOException, InterruptedException {}

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void movesStandaloneServerAndGoesBack() throws Exception {
        try (MigrationRun run = new MigrationRun(source().standalone(), MigrationRun.target(nodes), TIMEOUT);
                MixedWorkload workload = new MixedWorkload(run, SIZE, SIZE, WRITES_PER_SECOND)) {
            copy(run, workload);
            cutOverAndGoBack(run, workload);
        }
    }

    @Test
    void movesClusterThroughFaultsAndGoesBack() throws Exception {
        RedisDeployment source =
                source().options("--cluster-node-timeout", "15000").cluster(3, 1);
        try (MigrationRun run = new MigrationRun(source, MigrationRun.target(nodes), TIMEOUT);
                MixedWorkload workload = new MixedWorkload(run, SIZE, SIZE, WRITES_PER_SECOND)) {
            SourceFaults faults = new SourceFaults(source);
            List<Integer> masters = source.masters();
            copy(run, workload);

            faults.breakLinks();
            catchUp(run, workload, "a broken link");
            run.migration().assertFullCopies(1);
            run.migration().kill();
            run.follow();
            catchUp(run, workload, "SIGKILL of the tool");
            nodes.whileKilled(1, () -> workload.writer().awaitWrites(5 * WRITES_PER_SECOND));
            catchUp(run, workload, "SIGKILL of a node");
            faults.failOver(masters.get(0));
            catchUp(run, workload, "a failover");
            faults.reshard(masters.get(1), masters.get(2), 200);
            catchUp(run, workload, "resharding");
            run.migration().assertFullCopies(0);

            cutOverAndGoBack(run, workload);
        }
    }

    private static RedisDeployment.Builder source() {
        return MigrationRun.source(REDIS_8_8);
    }

    private void copy(MigrationRun run, MixedWorkload workload) throws IOException {
        report("filled the source");
        run.start().awaitOutput("copying: ");
        report("checked the source and downloaded the snapshot");
        run.migration().awaitOutput("following: ");
        report("loaded the snapshot");
        catchUp(run, workload, "the copy");
    }

    /** Waits until a write reaches Murmur within a second. */
    private void catchUp(MigrationRun run, MixedWorkload workload, String cause) throws IOException {
        workload.writer().awaitWrites(WRITES_PER_SECOND);
        Stopwatch total = Stopwatch.createStarted();
        Duration lag;
        do {
            Stopwatch round = Stopwatch.createStarted();
            run.catchUp();
            lag = round.elapsed();
            System.out.println("  a write took " + lag.toMillis() + " ms to arrive");
            assertThat(total.elapsed()).as("the time to catch up").isLessThan(TIMEOUT);
        } while (lag.toSeconds() > 0);
        report("caught up after " + cause);
    }

    private void cutOverAndGoBack(MigrationRun run, MixedWorkload workload) throws IOException {
        PacedWriter writer = workload.writer();
        Duration pause = workload.cutOver();
        report("verified, cut over and compared; writes paused for %d ms, after %d a second"
                .formatted(pause.toMillis(), writer.writesPerSecond()));
        workload.startReverse();
        workload.writer().awaitWrites(5 * WRITES_PER_SECOND);
        run.migration().assertFullCopies(0);
        report("wrote " + workload.writer().writesPerSecond() + " a second to Murmur");
        workload.goBack();
        report("went back and compared");
        assertThat(pause).isLessThanOrEqualTo(MAX_PAUSE);
    }

    private void report(String step) {
        System.out.printf("%6.1f s  %s%n", stopwatch.elapsed().toMillis() / 1000.0, step);
        stopwatch.reset().start();
    }
}
