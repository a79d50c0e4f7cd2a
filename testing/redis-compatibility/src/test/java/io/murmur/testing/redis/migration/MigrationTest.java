package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisRelease.REDIS_8_8;
import static io.murmur.fixtures.RedisRelease.VALKEY_9_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Scale;
import io.murmur.node.net.FreePorts;
import io.murmur.testing.redis.migration.MigrationRun.Target;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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
}
