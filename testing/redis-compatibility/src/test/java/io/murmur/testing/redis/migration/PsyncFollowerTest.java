package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.psync.PsyncFollower;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;

/** Steps a follower by hand, so that each fault happens at a chosen moment. */
@Tag("redis")
@SuppressWarnings("NullAway.Init")
class PsyncFollowerTest {
    private static EmbeddedMurmur murmur;
    private static MurmurClient client;

    @TempDir
    Path folder;

    private RedisDeployment redis;
    private RedisSource source;
    private TransactionInterceptor interceptor;
    private PsyncFollower follower;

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
        follower.close();
        source.close();
        interceptor.close();
        redis.close();
    }

    private void follow(RedisDeployment deployment) throws Exception {
        redis = deployment;
        source = new RedisSource(new HostAndPort("127.0.0.1", redis.masters().getFirst()), RedisLogin.NONE);
        interceptor = new TransactionInterceptor(murmur.redisPort());
        start(KeyFilter.ALL);
        follower.drain();
    }

    private void followStandalone(String... options) throws Exception {
        follow(RedisDeployment.of(RedisRelease.REDIS_8_8, folder)
                .options(options)
                .standalone());
    }

    private void start(KeyFilter filter) {
        MurmurTarget target = new MurmurTarget(
                client, "default", List.of(new HostAndPort("127.0.0.1", interceptor.port())), RedisLogin.NONE);
        follower = new PsyncFollower(source, target, filter, folder.resolve("state"));
    }

    private void restart() {
        follower.close();
        start(KeyFilter.ALL);
    }

    private void write(String... lines) throws IOException {
        try (RespClient writer = redis.client(redis.master())) {
            assertThat(writer.pipeline(Arrays.stream(lines)
                            .map(line -> List.of(line.split(" ")))
                            .toList()))
                    .noneMatch(RespClient.Failure.class::isInstance);
        }
    }

    private static String onMurmur(String line) {
        try (RespClient reader = new RespClient(murmur.redisPort())) {
            return reader.run(line);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void assertEqualAfterDrain(int fullCopies) throws Exception {
        follower.drain();
        assertThat(KeyspaceSnapshot.of(murmur.redisPort())
                        .without("murmur:migration")
                        .differences(redis.snapshot()))
                .isEmpty();
        assertThat(follower.progress().fullCopies()).isEqualTo(fullCopies);
    }

    private TransactionInterceptor.Held loseConnectionDuringTransaction() throws Exception {
        CompletableFuture<TransactionInterceptor.Held> held = interceptor.holdNext("INCR");
        write("MULTI", "INCR counter", "SELECT 3", "RPUSH list x", "EXEC");
        assertThatThrownBy(follower::drain).isInstanceOf(IOException.class);
        return held.join();
    }

    @Test
    void doesNotRepeatTransactionWhoseReplyWasLost() throws Exception {
        followStandalone();

        assertThat(loseConnectionDuringTransaction().deliver()).isTrue();
        assertEqualAfterDrain(1);
        assertThat(loseConnectionDuringTransaction().deliver()).isTrue();
        restart();
        write("INCR counter");
        assertEqualAfterDrain(0);
    }

    @Test
    void transactionThatArrivesAfterItsRetryDoesNotCommit() throws Exception {
        followStandalone();

        TransactionInterceptor.Held late = loseConnectionDuringTransaction();
        restart();
        follower.drain();

        assertThat(late.deliver()).isFalse();
        assertEqualAfterDrain(0);
    }

    @Test
    void keepsValuesThatExpiredInMurmurBeforeTheirExtensionArrived() throws Exception {
        followStandalone();
        write("SET session a PX 1000", "RPUSH jobs a b", "PEXPIRE jobs 1000", "HSET hash other 1");
        write("HSETEX hash PX 1000 FIELDS 1 field 5");
        follower.drain();
        write("EXPIRE session 600", "LMOVE jobs active LEFT LEFT", "RENAME active done");
        write("HINCRBY hash field 1", "HPERSIST hash FIELDS 1 field");
        Await.until(
                "the field has expired", () -> onMurmur("HEXISTS hash field").contains("0"));

        // The stale keys of this batch are never saved.
        CompletableFuture<TransactionInterceptor.Held> held = interceptor.holdNext("LMOVE");
        assertThatThrownBy(follower::drain).isInstanceOf(IOException.class);
        assertThat(held.join().deliver()).isTrue();
        assertThat(onMurmur("EXISTS session done")).contains("0");
        restart();

        assertEqualAfterDrain(0);
        assertThat(onMurmur("EXISTS session done")).contains("2");
    }

    @Test
    void followsFlushesAndFunctions() throws Exception {
        followStandalone();
        write("SET a 1", "SELECT 1", "SET b 1", "MULTI", "INCR b", "FLUSHDB", "INCR c", "MOVE c 2", "EXEC");
        try (RespClient writer = redis.client(redis.master())) {
            writer.call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)");
        }
        assertEqualAfterDrain(1);
        write("FLUSHDB", "INCR d", "FUNCTION FLUSH");
        assertEqualAfterDrain(1);
        write("FLUSHALL", "INCR e");
        assertEqualAfterDrain(1);

        write("SWAPDB 0 1");
        assertThatThrownBy(follower::drain).hasMessageContaining("swapped");
        assertEqualAfterDrain(2);
    }

    @Test
    void consumerGroupOfRedis7HasTheRightLag() throws Exception {
        follow(RedisDeployment.of(RedisRelease.REDIS_7_0, folder).standalone());

        write("XADD s 1 f v", "XADD s 2 f v", "XGROUP CREATE s g 0 ENTRIESREAD 0", "XREADGROUP GROUP g c STREAMS s >");
        follower.drain();

        try (RespClient reader = new RespClient(murmur.redisPort())) {
            List<?> group = (List<?>) ((List<?>) requireNonNull(reader.call("XINFO", "GROUPS", "s"))).getFirst();
            assertThat(group.get(group.indexOf("lag") + 1)).hasToString("0");
        }
    }

    @Test
    void copiesStreamThatRedisTrimsWithoutSayingHow() throws Exception {
        followStandalone("--stream-node-max-entries", "2");

        write(IntStream.rangeClosed(1, 6)
                .mapToObj(id -> "XADD s " + id + " f v")
                .toArray(String[]::new));
        write("XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >", "XACK s g 2 4", "XTRIM s MINID ~ 5 ACKED");

        assertEqualAfterDrain(1);
        assertThat(onMurmur("XLEN s")).contains("4");
    }

    @Test
    void copiesKeysOfCommandsThatMurmurRejects() throws Exception {
        followStandalone();

        write("RPUSH list a", "SET large x", "APPEND large " + "x".repeat(9 << 20), "RPUSH list b");

        assertEqualAfterDrain(1);
    }

    @Test
    void stopsAtUnsupportedKeysUntilTheyAreSkipped() throws Exception {
        followStandalone("--databases", "20");
        write("SET a 1", "ARSET array 0 x", "SELECT 17", "SET far 1", "SELECT 0", "RENAME a b");

        assertThatThrownBy(follower::drain)
                .isInstanceOf(MigrationException.class)
                .hasMessageContainingAll("'array'", "ARSET", "--skip-keys");
        follower.close();
        start(new KeyFilter(List.of("a*".getBytes(UTF_8)), Set.of()));
        assertThatThrownBy(follower::drain).hasMessageContainingAll("'far'", "--skip-database 17");
        follower.close();
        start(new KeyFilter(List.of("a*".getBytes(UTF_8)), Set.of(17)));
        follower.drain();

        assertThat(onMurmur("GET b")).contains("1");
        assertThat(onMurmur("EXISTS a array far")).contains("0");
    }

    @Test
    void leavesSkippedDatabaseOfMurmurAlone() throws Exception {
        followStandalone();
        write("SELECT 1", "SET other 1");
        follower.drain();
        follower.close();
        start(new KeyFilter(List.of(), Set.of(1)));

        write("FLUSHALL", "SWAPDB 0 2");
        assertThatThrownBy(follower::drain).hasMessageContaining("swapped");
        follower.drain();

        assertThat(follower.progress().fullCopies()).isOne();
        assertThat(KeyspaceSnapshot.of(murmur.redisPort())
                        .without("murmur:migration")
                        .size())
                .isOne();
    }

    @Test
    void fullCopyAfterBacklogOverflowRemovesDeletedKeys() throws Exception {
        followStandalone("--repl-backlog-size", "16384");
        write("SET deleted 1");
        follower.drain();
        follower.close();
        write("DEL deleted");
        write(IntStream.range(0, 100)
                .mapToObj(i -> "SET padding " + "x".repeat(4000))
                .toArray(String[]::new));

        start(KeyFilter.ALL);
        while (follower.progress().fullCopies() == 0) {
            follower.step();
        }

        assertEqualAfterDrain(1);
    }

    @Test
    void copiesKeysOfTransactionThatKeepsFailing() throws Exception {
        followStandalone();
        write("INCR counter");

        for (int attempt = 0; attempt < 3; attempt++) {
            interceptor.holdNext("INCR");
            assertThatThrownBy(follower::drain).isInstanceOf(IOException.class);
        }
        CompletableFuture<TransactionInterceptor.Held> fourth = interceptor.holdNext("INCR");

        assertEqualAfterDrain(1);
        assertThat(fourth).isNotDone();
    }

    @Test
    void neverAcknowledgesTheLastByteSoThatFailoverChoosesARealReplica() throws Exception {
        followStandalone("--repl-ping-replica-period", "3600");
        write("SET a 1");
        follower.drain();

        String offset =
                redis.run(redis.master(), "INFO replication").replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1");

        redis.awaitReply(redis.master(), "INFO replication", ",offset=" + (Long.parseLong(offset) - 1) + ",");
    }

    @Test
    void reportsWritesAfterTheCutOver() throws Exception {
        followStandalone();
        follower.finish();
        assertThat(onMurmur("DBSIZE")).contains("0");

        write("SET late 1");

        assertThatThrownBy(() -> {
                    while (true) {
                        follower.step();
                    }
                })
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("'late'");
    }

    @Test
    void followsSlotThatMovesWhileItsKeysChange() throws Exception {
        follow(RedisDeployment.of(RedisRelease.VALKEY_9_1, folder).cluster(3, 0));
        int slot = new DatabaseKey(0, "b".getBytes(UTF_8)).slot();
        int from = source.shards().stream()
                .filter(shard -> shard.slots().get(slot))
                .findAny()
                .orElseThrow()
                .master()
                .getPort();
        int to = redis.masters().stream().filter(port -> port != from).findAny().orElseThrow();
        try (RespClient old = redis.client(from);
                RespClient next = redis.client(to)) {
            String oldId = (String) requireNonNull(old.call("CLUSTER", "MYID"));
            String nextId = (String) requireNonNull(next.call("CLUSTER", "MYID"));
            old.call("MSET", "{b}deleted", "1", "{b}counter", "1");
            follower.drain();
            old.call("INCR", "{b}counter");
            next.call("CLUSTER", "SETSLOT", "" + slot, "IMPORTING", oldId);
            old.call("CLUSTER", "SETSLOT", "" + slot, "MIGRATING", nextId);
            old.call("MIGRATE", "127.0.0.1", "" + to, "", "0", "5000", "KEYS", "{b}deleted", "{b}counter");
            for (int port : List.of(to, from)) {
                redis.run(port, "CLUSTER SETSLOT " + slot + " NODE " + nextId);
            }
            next.call("INCR", "{b}counter");
            next.call("DEL", "{b}deleted");
            assertEqualAfterDrain(1);
            next.call("INCR", "{b}counter");
            restart();
            assertEqualAfterDrain(0);
            assertThat(onMurmur("GET {b}counter")).contains("4");

            // The stale keys of a slot without a stream must not keep that slot from getting one.
            next.pipeline(IntStream.range(0, 2500)
                    .mapToObj(i -> List.of("SET", "{b}" + i, "x"))
                    .toList());
            follower.drain();
            next.call("CLUSTER", "FLUSHSLOT", "" + slot);
            while (follower.progress().pendingKeys() < 2500) {
                follower.step();
            }
            next.call("FLUSHALL");
        }
        while (!onMurmur("DBSIZE").replaceAll("\\D", "").equals("1")) {
            follower.step();
        }
        assertEqualAfterDrain(0);
    }
}
