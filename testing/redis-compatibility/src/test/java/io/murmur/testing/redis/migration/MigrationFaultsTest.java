package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisRelease.REDIS_7_0;
import static io.murmur.fixtures.RedisRelease.REDIS_7_2;
import static io.murmur.fixtures.RedisRelease.REDIS_8_8;
import static io.murmur.fixtures.RedisRelease.VALKEY_9_1;
import static io.murmur.testing.redis.migration.MigrationRun.source;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Migrates to three node processes while the tool, Murmur and the source fail. A full copy would hide a lost or
 * repeated change, so the tests also count the full copies.
 */
@Tag("redis")
@Tag("soak")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MigrationFaultsTest {

    private static final String ALL_PERMISSIONS = "~* &* +@all";

    private final NodeProcesses nodes = MigrationRun.startNodes("-Xmx512m");

    MigrationFaultsTest() throws IOException, InterruptedException {}

    @AfterAll
    void stop() {
        nodes.close();
    }

    private MigrationRun run(RedisDeployment source) throws IOException {
        return new MigrationRun(source, MigrationRun.target(nodes));
    }

    @ParameterizedTest
    @SampledReleases
    void resumesAfterSigkillAndBrokenLinkAndGoesBack(RedisRelease release) throws Exception {
        try (MigrationRun run = run(source(release).standalone());
                MixedWorkload workload = new MixedWorkload(run)) {
            run.follow();
            workload.catchUp();
            new SourceFaults(run.source()).breakLinks();
            workload.catchUp();
            run.migration().assertFullCopies(1);

            run.migration().kill();
            // The sliding keys expire in Murmur, while the source keeps them.
            Await.elapse(MixedData.SHORT_TTL.multipliedBy(2));
            run.follow();
            run.assertTransactionsAreAtomic(20);
            run.migration().kill();
            run.follow();
            workload.catchUp();
            run.verify(0);
            run.migration().assertFullCopies(0);
            workload.cutOver();

            workload.startReverse();
            run.migration().kill();
            run.reverse();
            run.verify(0);
            run.migration().assertFullCopies(0);
            workload.goBack();
        }
    }

    @Test
    void survivesSigkillDuringDownloadAndLoad() throws Exception {
        try (MigrationRun run = run(source(REDIS_7_2).standalone());
                MixedWorkload workload = new MixedWorkload(run, 20_000, 20_000, 300)) {
            RedisDeployment source = run.source();
            source.run(source.master(), "CONFIG SET rdb-key-save-delay 5000");
            MigrateProcess downloading = run.start();
            downloading.awaitOutput("downloading: ");
            downloading.await("bytes arrive", () -> downloading.metric("copied_bytes") > 0);
            downloading.kill();
            assertThat(downloading.output()).doesNotContain("copying: ");
            // Restores the speed, after the slow child has noticed that its replica is gone.
            source.run(source.master(), "CONFIG SET rdb-key-save-delay 0");

            MigrateProcess loading = awaitLoading(run);
            loading.kill();
            assertThat(loading.output()).doesNotContain("following: ");

            run.follow();
            workload.cutOver();
        }
    }

    private static MigrateProcess awaitLoading(MigrationRun run) throws IOException {
        MigrateProcess process = run.start();
        process.awaitOutput("copying: ");
        process.await("keys are written", () -> process.metric("copied_keys") > 1000);
        return process;
    }

    @Test
    void survivesSigkillOfEachNode() throws Exception {
        try (MigrationRun run = run(source(VALKEY_9_1).standalone());
                MixedWorkload workload = new MixedWorkload(run, 20_000, 20_000, 300)) {
            MigrateProcess migration = awaitLoading(run);
            nodes.whileKilled(1, () -> migration.awaitOutput("following: "));
            double fullCopies = migration.metric("full_copies_total");
            for (int node = 0; node < nodes.size(); node++) {
                workload.catchUp();
                nodes.whileKilled(node, () -> {
                    double goal = migration.metric("changes_total") + 1000;
                    migration.await("it goes on without the node", () -> migration.metric("changes_total") > goal);
                });
            }
            workload.catchUp();
            migration.assertFullCopies((int) fullCopies);
            workload.cutOver();
        }
    }

    @Test
    void stalledLoadDoesNotOverflowTheSourcesBuffer() throws Exception {
        RedisDeployment source = source(REDIS_8_8)
                .options("--repl-backlog-size", "1mb", "--client-output-buffer-limit", "replica 8mb 0 0")
                .standalone();
        try (MigrationRun run = run(source);
                MixedWorkload workload = new MixedWorkload(run, 20_000, 20_000, 300)) {
            MigrateProcess migration = awaitLoading(run);
            long fullCopies = new SourceFaults(source).info(source.master(), "sync_full");
            nodes.whileAllPaused(() -> {
                assertThat(migration.output()).doesNotContain("following: ");
                // 30 MB exceed the limit and the sockets' buffers.
                for (int i = 0; i < 300; i++) {
                    source.run(source.master(), "SET ballast " + "x".repeat(100_000));
                    workload.writer().awaitWrites(1);
                }
            });
            migration.awaitOutput("following: ");
            workload.catchUp();
            assertThat(new SourceFaults(source).info(source.master(), "sync_full"))
                    .isEqualTo(fullCopies);
            workload.cutOver();
        }
    }

    @Test
    void fullCopyAfterBacklogOverflowRemovesDeletedKeysAndFunctions() throws Exception {
        try (MigrationRun run = run(source(REDIS_7_0).standalone());
                MixedWorkload workload = new MixedWorkload(run);
                RespClient source = run.source().client(run.source().master());
                RespClient murmur = run.murmur()) {
            source.call("MSET", "deleted", "1", "moved", "1");
            source.call("MOVE", "moved", "9");
            source.call("FUNCTION", "LOAD", "#!lua name=deleted\nredis.register_function('f', function() end)");
            run.follow();
            workload.catchUp();
            run.migration().kill();
            assertThat(murmur.run("GET deleted")).isEqualTo("\"1\"");

            for (String command : List.of(
                    "CONFIG SET repl-backlog-size 16kb",
                    "DEL deleted",
                    "FUNCTION DELETE deleted",
                    "SELECT 9",
                    "DEL moved")) {
                source.call(command.split(" "));
            }
            workload.writer().awaitWrites(1500);
            run.start();
            workload.catchUp();
            run.migration().assertFullCopies(1);
            workload.cutOver();
        }
    }

    @ParameterizedTest
    @SampledReleases({REDIS_7_2, VALKEY_9_1})
    void followsSentinelFailoversWithTlsAndAclUser(RedisRelease release) throws Exception {
        try (MigrationRun run = run(source(release).secure(ALL_PERMISSIONS).sentinel());
                MixedWorkload workload = new MixedWorkload(run)) {
            SourceFaults faults = new SourceFaults(run.source());
            run.follow();
            workload.catchUp();

            // The old master accepts writes that the new one never has. Only a full copy can undo them.
            faults.failOver(run.source().master());
            workload.catchUp();
            run.verify(0);
            int fullCopies = (int) run.migration().metric("full_copies_total");

            workload.whileIdle(() -> faults.crash(run.source().master()));
            workload.catchUp();
            run.migration().assertFullCopies(fullCopies);
            workload.cutOver();
            assertThat(run.migration().output()).doesNotContain("127.0.0.1:0");
            workload.startReverse();
            workload.goBack();
        }
    }

    @ParameterizedTest
    @SampledReleases({REDIS_7_0, REDIS_8_8})
    void followsClusterFailoversAndResharding(RedisRelease release) throws Exception {
        RedisDeployment.Builder builder =
                release == REDIS_8_8 ? source(release).secure(ALL_PERMISSIONS) : source(release);
        try (MigrationRun run = run(builder.cluster(3, 1));
                MixedWorkload workload = new MixedWorkload(run)) {
            SourceFaults faults = new SourceFaults(run.source());
            List<Integer> masters = run.source().masters();
            run.follow();
            workload.catchUp();

            faults.reshard(masters.get(1), masters.get(2), 1000);
            workload.catchUp();
            faults.failOver(masters.get(1));
            workload.catchUp();
            run.migration().assertFullCopies(1);

            run.migration().kill();
            faults.reshard(masters.get(2), masters.get(0), 500);
            // This is the server that the command line names.
            workload.whileIdle(() -> faults.crash(masters.get(0)));
            run.follow();
            workload.catchUp();
            run.verify(0);
            run.migration().assertFullCopies(0);
            workload.cutOver();
            workload.startReverse();
            workload.goBack();
        }
    }

    @ParameterizedTest
    @SampledReleases({REDIS_8_8, VALKEY_9_1})
    void followsAtomicSlotMigration(RedisRelease release) throws Exception {
        try (MigrationRun run = run(source(release).cluster(3, 0));
                MixedWorkload workload = new MixedWorkload(run)) {
            SourceFaults faults = new SourceFaults(run.source());
            List<Integer> masters = run.source().masters();
            run.follow();
            workload.catchUp();

            faults.migrateSlots(masters.get(0), masters.get(2), 0, 3000);
            workload.catchUp();
            run.verify(0);
            run.migration().assertFullCopies(1);

            run.migration().kill();
            faults.migrateSlots(masters.get(2), masters.get(1), 1000, 2000);
            run.follow();
            workload.catchUp();
            run.migration().assertFullCopies(0);
            workload.cutOver();
        }
    }

    @ParameterizedTest
    @SampledReleases({REDIS_7_2, VALKEY_9_1})
    void followsAddedAndRemovedShard(RedisRelease release) throws Exception {
        try (MigrationRun run = run(source(release).cluster(3, 0));
                MixedWorkload workload = new MixedWorkload(run)) {
            SourceFaults faults = new SourceFaults(run.source());
            List<Integer> masters = run.source().masters();
            run.follow();
            workload.catchUp();

            int added = faults.addShard();
            faults.reshard(masters.get(0), added, 600);
            workload.catchUp();
            run.verify(0);
            run.migration().assertFullCopies(1);

            // A master without slots turns into a replica and drops its history, so its last slots may be copied again.
            faults.reshard(added, masters.get(1), 600);
            workload.catchUp();
            faults.remove(added);
            workload.catchUp();
            workload.cutOver();
        }
    }

    @Test
    void stopsAtUnsupportedKeyUntilItIsSkipped() throws Exception {
        try (MigrationRun run = run(source(REDIS_8_8).standalone());
                MixedWorkload workload = new MixedWorkload(run);
                RespClient source = run.source().client(run.source().master())) {
            source.call("ARSET", "array:old", "0", "a");
            assertThat(run.start().awaitExit(1)).contains("array:old", "--skip-keys");

            run.follow("--skip-keys", "array:old");
            source.call("ARSET", "array:new", "0", "a");
            assertThat(run.migration().awaitExit(1)).contains("array:new", "ARSET", "--skip-keys");

            run.follow("--skip-keys", "array:old", "--skip-keys", "array:new");
            workload.catchUp();
            run.migration().assertFullCopies(0);
            source.call("DEL", "array:old", "array:new");
            workload.cutOver();
        }
    }

    @Test
    void verificationNamesTheKeysThatDiffer() throws Exception {
        try (MigrationRun run = run(source(VALKEY_9_1).standalone());
                MixedWorkload workload = new MixedWorkload(run);
                RespClient murmur = run.murmur()) {
            run.source().run(run.source().master(), "MSET missing 1 changed 1 expiring 1");
            run.follow();
            workload.catchUp();
            for (String damage : List.of(
                    "DEL missing",
                    "SET changed 2",
                    "EXPIRE expiring 86400",
                    "SET extra 1",
                    "INCR counter:0",
                    "LSET large:list -500 x")) {
                murmur.call(damage.split(" "));
            }

            assertThat(run.verify(1).lines().filter(line -> line.startsWith("differs: ")))
                    .map(line -> line.split("'")[1])
                    .containsExactlyInAnyOrder("missing", "changed", "expiring", "extra", "counter:0", "large:list");
        }
    }

    @Test
    void scansIfPsyncIsForbidden() throws Exception {
        RedisDeployment source = source(REDIS_7_2)
                .secure(ALL_PERMISSIONS + " -psync -sync -replconf")
                .options("--notify-keyspace-events", "KEA")
                .standalone();
        try (MigrationRun run = run(source);
                MixedWorkload workload = new MixedWorkload(run)) {
            assertThat(run.follow().output()).contains("keyspace notifications instead of PSYNC");
            workload.catchUp();
            run.migration().kill();
            workload.writer().awaitWrites(300);
            run.follow();
            assertThat(source.run(source.master(), "CLIENT KILL TYPE pubsub")).isNotEqualTo("0");
            workload.catchUp();
            workload.cutOver();
        }
    }
}
