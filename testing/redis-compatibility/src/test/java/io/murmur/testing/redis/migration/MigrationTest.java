package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisRelease.REDIS_8_8;
import static io.murmur.fixtures.RedisRelease.VALKEY_9_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.CacheOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Scale;
import io.murmur.migration.check.SourceSettings;
import io.murmur.migration.check.TargetCluster;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.node.net.FreePorts;
import io.murmur.testing.redis.MovingLibraries;
import io.murmur.testing.redis.migration.MigrationRun.Target;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.HostAndPort;

/** Migrates to one in-process node. {@link MigrationFaultsTest} has the tests with three nodes and more faults. */
@Tag("redis")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MigrationTest {

    private final int httpPort = FreePorts.reserve();
    private final EmbeddedMurmur node =
            EmbeddedMurmur.start(Map.of("resp.enabled", "true", "http.port", "" + httpPort, "shards", "2"));
    private final Target target = new Target(httpPort, node.redisPort());

    MigrationTest() throws IOException {}

    @AfterAll
    void stop() {
        node.close();
    }

    @Test
    @Tag("faults")
    void movesUnderWritesSurvivesSigkillAndGoesBack() throws IOException {
        try (MigrationRun run = new MigrationRun(MigrationRun.source(REDIS_8_8).standalone(), target);
                MixedWorkload workload = new MixedWorkload(run)) {
            run.follow();
            workload.catchUp();
            run.migration().kill();
            run.follow();
            workload.catchUp();
            run.assertTransactionsAreAtomic(10);
            assertThat(run.verify(0)).contains("no differences");
            run.migration().assertFullCopies(0);

            workload.cutOver();

            RedisDeployment source = run.source();
            try (RespClient forgotten = source.client(source.master())) {
                forgotten.send("SET", "late", "write");
                workload.startReverse();
                assertThat(forgotten.isClosed()).isTrue();
            }
            run.migration().assertFullCopies(0);
            workload.goBack();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_8_8", "VALKEY_9_1"})
    void randomCommandsLeaveBothSidesEqual(RedisRelease release) throws IOException {
        RandomCommands.run(release, target, Integer.getInteger("steps", 2000), "commands");
    }

    @Tag("soak")
    @ParameterizedTest
    @SampledReleases({REDIS_8_8, VALKEY_9_1})
    void randomCommandsLeaveBothSidesEqualInLongRun(RedisRelease release) throws IOException {
        RandomCommands.run(release, target, Scale.of(100_000), "commands");
        RandomCommands.run(release, target, Scale.of(30_000), "commands", "large-collections");
    }

    /** The key {@code b} is in slot 3300 of the first master, and {@code a} belongs to the last master. */
    @Test
    @Tag("soak")
    void startsFollowsAndGoesBackDuringAtomicSlotMigrations() throws IOException {
        RedisDeployment source = MigrationRun.source(VALKEY_9_1)
                .options("--cluster-databases", "2", "--enable-debug-command", "yes")
                .cluster(3, 0);
        SourceFaults faults = new SourceFaults(source);
        int from = source.masters().getFirst();
        int to = source.masters().getLast();
        try (MigrationRun run = new MigrationRun(source, target);
                RespClient exporter = source.client(from);
                RespClient murmur = run.murmur()) {
            exporter.call("SELECT", "1");
            exporter.call("INCR", "b");
            exporter.call("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", "1");
            faults.startSlotMigration(from, to, 3300, 3300);
            source.awaitReply(to, "INFO commandstats", "cmdstat_set:");
            run.follow();

            source.run(to, "INCR a");
            exporter.call("APPEND", "b", "0");
            source.awaitReply(to, "INFO commandstats", "cmdstat_append:");
            source.run(to, "INCR a");
            assertThat(run.verify(1)).contains("is importing slots");
            exporter.call("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", "0");
            faults.awaitSlotMigration(from, to, 3300);
            source.run(to, "INCR a");
            run.catchUp();
            run.cutOver().awaitExit(0);
            run.migration().awaitExit(0);
            run.assertEqual();

            run.reverse();
            source.awaitReply(to, "INFO clients", "paused_actions:none");
            faults.migrateSlots(to, from, 15_000, 16_000);
            murmur.call("INCR", "a");
            run.verify(0);
            run.assertEqual();
        }
    }

    @Test
    void copiesNoLimitThatTheDataAlmostReachesAndKeepsTheLimitOfTheCache() throws IOException {
        MurmurTarget murmur = new MurmurTarget(
                node.client(), "limited", List.of(new HostAndPort("127.0.0.1", node.redisPort())), RedisLogin.NONE);
        murmur.client().createCache("limited", CacheOptions.defaults());
        TargetCluster cluster = new TargetCluster("id", false, List.of());
        StringBuilder output = new StringBuilder();
        try (RedisDeployment valkey = MigrationRun.source(VALKEY_9_1)
                        .options("--maxmemory", "5mb")
                        .standalone();
                RedisSource source = new RedisSource(new HostAndPort("127.0.0.1", valkey.master()), RedisLogin.NONE);
                EmbeddedMurmur empty = EmbeddedMurmur.start(Map.of("resp.enabled", "true"));
                RedisConnection cache = murmur.connect()) {
            empty.client().createCache("limited", CacheOptions.defaults());
            List<HostAndPort> nodes = Stream.of(empty.redisPort(), FreePorts.reserve(), node.redisPort())
                    .map(port -> new HostAndPort("127.0.0.1", port))
                    .toList();
            MurmurTarget uneven = new MurmurTarget(node.client(), "limited", nodes, RedisLogin.NONE);
            cache.call("SET", "large", new byte[5_000_000]);
            Await.until(
                    "INFO counts the key",
                    () -> valkey.run(node.redisPort(), "INFO memory").contains("memory_limited:keys=1"));
            new SourceSettings(source, uneven, cluster, output::append).copyLimit();
            assertThat(output).contains("cannot set maxmemory 5242880", "needs a higher limit");

            cache.call("CONFIG", "SET", "maxmemory", "1gb");
            valkey.run(valkey.master(), "CONFIG SET maxmemory-policy allkeys-lru notify-keyspace-events Ee");
            new SourceSettings(source, murmur, cluster, output::append).print();
            assertThat(output)
                    .contains("keeps its own size limit", "'evicted'")
                    .doesNotContain("the cut-over sets", "users");
        }
    }

    /** Redis and Murmur reject these times for a field, so the migration must copy the hashes. */
    @Test
    @Tag("soak")
    void keepsTheLargestExpiryTimesOfValkey() throws IOException {
        try (MigrationRun run = new MigrationRun(MigrationRun.source(VALKEY_9_1).standalone(), target);
                RespClient source = run.source().client(run.source().master())) {
            String largest = Long.toString(Long.MAX_VALUE);
            source.call("SET", "string", "v", "PXAT", largest);
            source.call("HSET", "old", "f", "v");
            run.follow();
            source.call("HPEXPIREAT", "old", largest, "FIELDS", "1", "f");
            source.call("HSETEX", "new", "PXAT", largest, "FIELDS", "1", "f", "v");

            assertThat(run.verify(0)).contains("no differences");
            assertThat(run.assertEqual(RandomCommands.CHECKPOINT)).isEqualTo(3);
            assertThat(run.migration().output()).doesNotContain("cannot replay");
        }
    }

    @Test
    @Tag("soak")
    void workingApplicationsLoseNoJobOrSession() throws Exception {
        try (MigrationRun run = new MigrationRun(MigrationRun.source(REDIS_8_8).standalone(), target)) {
            MovingApplications.run(run);
        }
    }

    @Test
    @Tag("soak")
    void librariesReadWhatTheyWroteOnTheOtherServer() throws Exception {
        try (MigrationRun run = new MigrationRun(MigrationRun.source(VALKEY_9_1).standalone(), target);
                MovingLibraries libraries = new MovingLibraries()) {
            libraries.visit(run.source().master());
            run.follow();
            run.cutOver().awaitExit(0);
            run.migration().awaitExit(0);

            libraries.visit(target.redisPort());
            run.reverse();
            run.rollBack().awaitExit(0);
            run.migration().awaitExit(0);

            libraries.visit(run.source().master());
        }
    }
}
