package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Scale;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.reverse.ReverseFollower;
import io.murmur.model.TypedValue;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;

/** Steps the follower of {@code murmur migrate reverse} by hand. Each test has a cache of its own. */
@Tag("redis")
@Timeout(120)
@SuppressWarnings("NullAway.Init")
class ReverseFollowerTest {
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
    private static final int LARGE = 3000;

    private static EmbeddedMurmur murmur;
    private static MurmurClient client;
    private static int caches;

    private final String cache = "reverse" + caches++;

    @TempDir
    Path folder;

    private RedisDeployment redis;
    private RedisSource source;
    private MurmurTarget target;
    private RespClient writer;
    private KeyFilter filter = KeyFilter.ALL;
    private boolean overwrites;
    private ReverseFollower follower;

    @BeforeAll
    static void startMurmur() {
        murmur = EmbeddedMurmur.startWithRedisPort();
        client = murmur.client();
    }

    @AfterAll
    static void stopMurmur() {
        murmur.close();
    }

    @AfterEach
    void stop() throws IOException {
        writer.call("FUNCTION", "FLUSH");
        writer.close();
        follower.close();
        source.close();
        redis.close();
    }

    private void connect(RedisDeployment deployment) throws IOException {
        redis = deployment;
        source = new RedisSource(new HostAndPort("127.0.0.1", redis.master()), RedisLogin.NONE);
        client.createCache(cache, CacheOptions.defaults());
        target = new MurmurTarget(
                client, cache, List.of(new HostAndPort("127.0.0.1", murmur.redisPort())), RedisLogin.NONE);
        writer = new RespClient(murmur.redisPort());
        writer.call("MURMUR", "CACHE", cache);
        follower = newFollower();
    }

    private void connectToStandalone() throws IOException {
        connect(RedisDeployment.of(RedisRelease.REDIS_8_8, folder).standalone());
    }

    private ReverseFollower newFollower() {
        return new ReverseFollower(target, source, filter, folder.resolve("state"), overwrites);
    }

    private void restartFollower() {
        follower.close();
        follower = newFollower();
    }

    private void onMurmur(String... lines) throws IOException {
        run(writer, lines);
    }

    private void onRedis(String... lines) throws IOException {
        try (RespClient master = redis.client(redis.master())) {
            run(master, lines);
        }
    }

    private static void run(RespClient server, String... lines) throws IOException {
        assertThat(server.pipeline(Arrays.stream(lines)
                        .map(line -> List.of(line.split(" ")))
                        .toList()))
                .noneMatch(RespClient.Failure.class::isInstance);
    }

    /** Repeats a pattern, and replaces each {@code #} with the number of the repetition. */
    private static String many(String pattern) {
        return IntStream.range(0, LARGE)
                .mapToObj(i -> pattern.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(" "));
    }

    private void writeLargeValues() throws IOException {
        onMurmur(
                "RPUSH list " + many("element:#"),
                "ZADD zset " + many("# member:#"),
                "HSET hash " + many("field:# #"),
                "SADD set " + many("member:#"),
                "XADD stream 1-1 " + many("field:# #"));
    }

    private void assertEqualAfterDrain(int fullCopies) throws Exception {
        follower.drain();
        assertThat(KeyspaceSnapshot.of(writer).differences(redis.snapshot().without("skipped")))
                .isEmpty();
        assertThat(follower.progress().fullCopies()).isEqualTo(fullCopies);
    }

    private static DatabaseKey key(String name) {
        return new DatabaseKey(0, name.getBytes(UTF_8));
    }

    @Test
    void copiesEverythingOnceAndThenOnlyDifferences() throws Exception {
        filter = new KeyFilter(List.of("skipped*".getBytes(UTF_8)), Set.of());
        connectToStandalone();
        onRedis("MSET stale 1 skipped 1", "SELECT 9", "SET stale 1");
        writeLargeValues();
        onMurmur("SET text a PXAT 9000000000001", "SET deleted a", "PEXPIREAT zset 9000000000002");
        assertEqualAfterDrain(1);
        assertThat(redis.run(redis.master(), "EXISTS skipped")).contains("1");

        onRedis("CONFIG RESETSTAT");
        onMurmur(
                "LMOVE list list LEFT RIGHT",
                "PEXPIREAT list 9000000000003",
                "ZINCRBY zset 0.1 member:7",
                "PERSIST zset",
                "HPEXPIREAT hash 9000000000004 FIELDS 1 field:7",
                "SREM set member:7",
                "XGROUP CREATE stream g 0",
                "XREADGROUP GROUP g c STREAMS stream >",
                "DEL deleted",
                "SELECT 3",
                "SET created a");
        writer.call("FUNCTION", "LOAD", LIBRARY);
        assertEqualAfterDrain(1);
        assertThat(redis.run(redis.master(), "INFO commandstats")).contains("cmdstat_restore:calls=1,");
    }

    @Test
    void doesNotOverwriteRedisThatApplicationsUseAgain() throws Exception {
        connectToStandalone();
        ReverseFollower.savePosition(target, source, folder.resolve("state"), true);
        onMurmur("SET key old");
        try (RespClient application = redis.client(redis.master())) {
            application.call("SET", "key", "new");
            assertThatThrownBy(follower::drain).hasMessageContaining("applications have written to Redis");
            assertThat(application.run("GET key")).contains("new");
        }
        overwrites = true;
        restartFollower();
        assertEqualAfterDrain(0);

        overwrites = false;
        restartFollower();
        try (RespClient application = redis.client(redis.master())) {
            // Only the first start disconnects clients.
            follower.drain();
            application.call("SET", "key", "new");
            assertThatThrownBy(follower::drain).hasMessageContaining("applications have written to Redis");
        }
    }

    @Test
    void readsLargeValuesInSeveralBatches() throws Exception {
        connectToStandalone();
        onMurmur("SETRANGE a 3000000 x", "SETRANGE b 3000000 x", "SETRANGE c 3000000 x");
        List<Integer> sizes = new ArrayList<>();
        try (MurmurDataset dataset = new MurmurDataset(target, filter, folder)) {
            dataset.scan(keys -> dataset.readInBatches(keys, states -> sizes.add(states.size())));
        }
        assertThat(sizes).containsExactly(2, 1);
    }

    @Test
    @Tag("soak")
    void resumesAtTheCutOverAndAfterRestart() throws Exception {
        connectToStandalone();
        onMurmur("MSET unchanged 1 deleted 1");
        onRedis("MSET unchanged 1 deleted 1");
        // Writes just before the cut-over are copied again.
        Await.elapse(Duration.ofSeconds(10));
        // These prepare the ballot of the next increment, whose version is then older than the cut-over.
        for (int i = 0; i < 3; i++) {
            onMurmur("INCR counter");
            onRedis("INCR counter");
        }
        Await.elapse(Duration.ofSeconds(3));
        onRedis("CLIENT PAUSE 600000 WRITE");
        ReverseFollower.savePosition(target, source, folder.resolve("state"), true);
        try (RespClient paused = redis.client(redis.master())) {
            paused.send("SET", "late", "1");
            redis.awaitReply(redis.master(), "INFO clients", "blocked_clients:1");
            onMurmur("INCR counter", "DEL deleted", "SET added 1", "SELECT 2", "SET added 2");
            assertEqualAfterDrain(0);
        }
        assertThat(follower.progress().changes()).isEqualTo(4);

        onMurmur("DEL added", "SET later 1");
        restartFollower();
        assertEqualAfterDrain(0);
        assertThat(follower.progress().changes()).isEqualTo(2);
    }

    @Test
    @Tag("soak")
    void deletesTheKeysOfFlushedAndDroppedDatabases() throws Exception {
        connectToStandalone();
        onMurmur("SELECT 4", "SET flushed 1");
        assertEqualAfterDrain(1);

        onMurmur("FLUSHDB", "SELECT 0", "SET added 1");
        assertEqualAfterDrain(2);

        onMurmur("SELECT 4", "SET dropped 1");
        assertEqualAfterDrain(2);
        client.dropCache(target.cache(4));
        follower.drain();
        assertThat(redis.run(redis.master(), "INFO keyspace")).contains("db0").doesNotContain("db4");
    }

    @Test
    @Tag("soak")
    void replacesLargeValueThatRedisHasLost() throws Exception {
        overwrites = true;
        connectToStandalone();
        writeLargeValues();
        onMurmur("SETRANGE string 9000000 a");
        client.cache(cache, Codec.string(), BulkEntryWriter.RAW).put("miss", TypedValue.CACHED_MISS);
        follower.drain();
        assertThat(redis.run(redis.master(), "EXISTS miss")).contains("0");

        onRedis("DEL list", "SET hash other", "CONFIG RESETSTAT");
        onMurmur("DEL miss", "RPUSH list a", "HSET hash a b", "SETRANGE string 70000 b", "APPEND string c");
        assertEqualAfterDrain(1);
        assertThat(redis.run(redis.master(), "INFO commandstats")).contains("cmdstat_restore:calls=2,");
    }

    @Test
    @Tag("soak")
    @Timeout(900)
    @Tag("scale")
    void followsLargeBusyCollectionsWithoutCopyingThemAgain() throws Exception {
        connectToStandalone();
        int size = Scale.of(1_000_000);
        List<byte[]> elements = IntStream.range(0, size)
                .mapToObj(i -> Integer.toString(i).getBytes(UTF_8))
                .toList();
        List<RedisValue.ScoredMember> members = IntStream.range(0, size)
                .mapToObj(i -> new RedisValue.ScoredMember(elements.get(i), i))
                .toList();
        try (MurmurDataset dataset = new MurmurDataset(target, filter, folder)) {
            dataset.write(List.of(
                    new RedisKeyState(key("list"), new RedisValue.Elements(elements), RedisValue.Field.NEVER),
                    new RedisKeyState(key("zset"), new RedisValue.SortedMembers(members), RedisValue.Field.NEVER)));
        }
        follower.drain();
        onRedis("CONFIG RESETSTAT");

        FutureTask<Boolean> writes = new FutureTask<>(() -> {
            Random random = new Random(1);
            for (int i = 0; i < 2000; i++) {
                onMurmur("LPUSH list " + i, "RPOP list", "ZINCRBY zset " + i + " " + random.nextInt(size));
            }
            return true;
        });
        Thread.ofPlatform().start(writes);
        while (!writes.isDone()) {
            follower.step();
        }
        writes.get();

        assertEqualAfterDrain(1);
        assertThat(redis.run(redis.master(), "INFO commandstats")).doesNotContain("cmdstat_restore", "cmdstat_rename");
    }

    @Test
    @Tag("soak")
    void copiesAgainAfterFailoverOfCluster() throws Exception {
        connect(RedisDeployment.of(RedisRelease.VALKEY_9_1, folder).cluster(3, 1));
        writeLargeValues();
        writer.call("FUNCTION", "LOAD", LIBRARY);
        assertEqualAfterDrain(1);
        onMurmur("LPOP list", "ZPOPMIN zset", "HDEL hash field:1", "SPOP set");
        assertEqualAfterDrain(1);

        int replica = redis.replicaOf(redis.master());
        redis.run(replica, "CLUSTER FAILOVER");
        for (int port : redis.ports()) {
            redis.awaitReply(port, "CLUSTER SLOTS", "[0, 5460, [\"127.0.0.1\", " + replica);
        }
        redis.run(replica, "FLUSHALL");
        restartFollower();
        assertEqualAfterDrain(1);
    }

    @Test
    @Tag("soak")
    void inspectionHidesNoDifferenceAndFinishNoticesWrites() throws Exception {
        overwrites = true;
        connectToStandalone();
        onMurmur("MSET damaged 1 changed 1");
        assertEqualAfterDrain(1);
        onRedis("SET damaged 2");
        onMurmur("SET changed 2");

        List<RedisKeyState> states = new ArrayList<>();
        follower.inspect(List.of(key("damaged"), key("changed"), key("absent")), states::addAll);
        assertThat(states).hasSize(3);
        assertThat(redis.run(redis.master(), "MGET damaged changed")).isEqualTo("[\"2\", \"2\"]");

        follower.drain();
        follower.finish();
        follower.step();
        onMurmur("SET late 1");
        assertThatThrownBy(() -> {
                    while (true) {
                        follower.step();
                    }
                })
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("'late'");
        assertThat(redis.run(redis.master(), "EXISTS late")).contains("0");
    }
}
