package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.SourcePause;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.HostAndPort;

/** Finds, reads, writes and pauses the masters of real deployments, without Murmur. */
@Tag("redis")
class RedisSourcesTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @TempDir
    private Path folder;

    private static HostAndPort local(int port) {
        return new HostAndPort("127.0.0.1", port);
    }

    private static RedisSource source(RedisDeployment redis, int port) {
        return new RedisSource(
                local(port),
                redis.tls() == null
                        ? RedisLogin.NONE
                        : new RedisLogin(redis.tls(), RedisDeployment.USER, RedisDeployment.PASSWORD));
    }

    private static DatabaseKey key(String name) {
        return new DatabaseKey(0, name.getBytes(UTF_8));
    }

    private static RedisKeyState text(DatabaseKey key) {
        return new RedisKeyState(key, new RedisValue.Text(key.name()), RedisValue.Field.NEVER);
    }

    private static List<DatabaseKey> scan(RedisDataset dataset) throws Exception {
        List<DatabaseKey> keys = new ArrayList<>();
        dataset.scan(keys::addAll);
        return keys;
    }

    @ParameterizedTest
    @EnumSource
    void writesWhatItHasReadAtOnceOrInSteps(RedisRelease release) throws Exception {
        try (RedisDeployment redis = RedisDeployment.of(release, folder).standalone();
                RespClient client = redis.client(redis.master());
                RedisSource source = source(redis, redis.master());
                RedisDataset atOnce = new RedisDataset(source, KeyFilter.ALL);
                RedisDataset inSteps = new RedisDataset(source, KeyFilter.ALL, 0)) {
            client.call("EVAL", """
                    for i = 1, 250 do
                      redis.call('RPUSH', 'list', i); redis.call('SADD', 'set', i); redis.call('HSET', 'hash', i, i)
                      redis.call('ZADD', 'zset', i / 7e9, i); redis.call('XADD', 'stream', i .. '-1', 'f', i)
                    end""", "0");
            for (String line : List.of(
                    "ZADD zset inf high -inf low",
                    "XGROUP CREATE stream g 0",
                    "XREADGROUP GROUP g c COUNT 5 STREAMS stream >",
                    "XDEL stream 2-1 250-1",
                    "PEXPIREAT list 9000000000001",
                    "SET text a PXAT 9000000000002",
                    "COPY zset zset DB 3")) {
                client.call(line.split(" "));
            }
            if (release.hasFieldExpiry()) {
                client.call("HPEXPIREAT hash 9000000000003 FIELDS 1 7".split(" "));
            }
            KeyspaceSnapshot before = redis.snapshot();
            List<RedisKeyState> states = atOnce.read(scan(atOnce));

            for (RedisDataset dataset : List.of(atOnce, inSteps)) {
                client.call("FLUSHALL");
                client.call("SET", "hash", "other type", "EX", "1000");
                dataset.write(states);
                assertThat(redis.snapshot().differences(before)).isEmpty();
            }
            assertThat(client.run("INFO commandstats")).contains("cmdstat_rename:calls=6,");
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @SampledReleases
    void offsetIsExactUnderWrites(RedisRelease release) throws Exception {
        try (RedisDeployment redis = RedisDeployment.of(release, folder)
                        .options("--repl-ping-replica-period", "1000")
                        .standalone();
                RespClient writer = redis.client(redis.master());
                Socket replica = new Socket(InetAddress.getLoopbackAddress(), redis.master());
                RedisSource source = source(redis, redis.master());
                RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL)) {
            // A master counts its offset once it has had a replica.
            replica.getOutputStream().write("PSYNC ? -1\r\n".getBytes(UTF_8));
            InputStream stream = replica.getInputStream();
            while (stream.read() != '$') {}
            writer.call("SET", "n", "0");
            HostAndPort master = local(redis.master());
            long start =
                    dataset.readAtOffsets(master, List.of(key("n"))).getFirst().offset();
            String increment = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";

            for (int round = 0; round < 50; round++) {
                writer.sendRaw(increment.repeat(2000).getBytes(UTF_8));
                RedisDataset.Reading reading =
                        dataset.readAtOffsets(master, List.of(key("n"))).getFirst();
                RedisValue.Text count = (RedisValue.Text)
                        requireNonNull(reading.states().getFirst().value());
                assertThat(reading.offset() - start)
                        .isEqualTo(Long.parseLong(new String(count.bytes(), UTF_8)) * increment.length());
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void writeThatWasHeldBackRunsOnlyWithoutDisconnect(RedisRelease release) throws Exception {
        try (RedisDeployment redis = RedisDeployment.of(release, folder).standalone();
                RespClient client = redis.client(redis.master());
                RedisSource source = source(redis, redis.master());
                RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL)) {
            int port = redis.master();
            SourcePause pause = new SourcePause(source);
            pause.pause(MINUTE);
            client.send("INCR", "n");
            redis.awaitReply(port, "INFO clients", "blocked_clients:1");
            assertThat(dataset.readAtOffsets(local(port), List.of(key("n")))
                            .getFirst()
                            .states())
                    .containsExactly(RedisKeyState.absent(key("n")));
            pause.resume();
            assertThat(client.receive()).isEqualTo("1");

            pause.pause(MINUTE);
            client.send("INCR", "n");
            redis.awaitReply(port, "INFO clients", "blocked_clients:1");
            new SourcePause(source).disconnectClientsAndResume();
            assertThat(client.isClosed()).isTrue();
            assertThat(redis.run(port, "INCR n")).isEqualTo("2");
        }
    }

    @Test
    void namesKeyOfUnsupportedType() throws Exception {
        try (RedisDeployment redis =
                        RedisDeployment.of(RedisRelease.REDIS_8_8, folder).standalone();
                RedisSource source = source(redis, redis.master());
                RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL)) {
            redis.run(redis.master(), "ARSET sparse 0 a");
            assertThatThrownBy(() -> dataset.read(List.of(key("sparse"))))
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("'sparse' cannot be migrated: an array");
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @SampledReleases
    void pauseHoldsBehindSentinel(RedisRelease release) throws Exception {
        try (RedisDeployment redis = RedisDeployment.of(release, folder).sentinel();
                RedisSource source = new RedisSource(
                        List.of(local(1), local(redis.sentinelPort())),
                        RedisDeployment.MASTER_NAME,
                        RedisLogin.NONE,
                        RedisLogin.NONE);
                RespClient events = redis.client(redis.sentinelPort())) {
            int master = redis.master();
            int replica = redis.replicaOf(master);
            try (RedisSource viaReplica = source(redis, replica);
                    RedisSource viaSentinel = source(redis, redis.sentinelPort())) {
                assertThat(viaReplica.masters()).containsExactly(local(master));
                assertThatThrownBy(viaSentinel::shards).hasMessageContaining("is a Sentinel");
            }
            events.run("SUBSCRIBE +try-failover");
            SourcePause pause = new SourcePause(source);

            pause.pause(MINUTE);

            assertThat(events.receive()).contains("+try-failover");
            for (int port : List.of(master, replica)) {
                // Sentinel's PUBLISH is held back.
                redis.awaitReply(port, "INFO clients", "blocked_clients:1");
            }
            pause.resume();
            assertThat(redis.run(replica, "PUBLISH channel message")).isEqualTo("0");
            redis.kill(master);
            awaitMaster(source, replica);
        }
    }

    private static void awaitMaster(RedisSource source, int port) {
        Await.until(port + " is a master", MINUTE, () -> {
            try {
                return source.masters().contains(local(port));
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    @Tag("soak")
    @ParameterizedTest
    @SampledReleases
    void followsMovingSlotAndFailoverOfSecureCluster(RedisRelease release) throws Exception {
        try (RedisDeployment redis = RedisDeployment.of(release, folder)
                        .secure("~* &* +@all")
                        .cluster(3, 1);
                RedisSource source = source(redis, redis.masters().getLast());
                RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL)) {
            List<DatabaseKey> keys =
                    IntStream.range(0, 100).mapToObj(i -> key("key" + i)).toList();
            dataset.write(keys.stream().map(RedisSourcesTest::text).toList());
            RedisSource.Shard first = source.shards().getFirst();
            RedisSource.Shard last = source.shards().getLast();
            int from = last.master().getPort();
            int to = first.master().getPort();
            DatabaseKey moved = keys.stream()
                    .filter(key -> last.slots().get(key.slot()))
                    .findFirst()
                    .orElseThrow();
            String name = new String(moved.name(), UTF_8);

            // The key moves to the first master while that one is being scanned.
            List<DatabaseKey> scanned = new ArrayList<>();
            dataset.scan(batch -> {
                if (scanned.isEmpty()) {
                    redis.run(to, "CLUSTER SETSLOT " + moved.slot() + " IMPORTING " + id(redis, from));
                    redis.run(from, "CLUSTER SETSLOT " + moved.slot() + " MIGRATING " + id(redis, to));
                    assertThat(redis.run(
                                    from,
                                    "MIGRATE 127.0.0.1 %d %s 0 20000 AUTH2 %s %s"
                                            .formatted(to, name, RedisDeployment.USER, RedisDeployment.PASSWORD)))
                            .isEqualTo("OK");
                }
                scanned.addAll(batch);
            });
            assertThat(Set.copyOf(scanned)).isEqualTo(Set.copyOf(keys));
            assertThat(source.shards()).contains(last);
            assertThat(dataset.read(keys)).allMatch(state -> state.value() != null);
            assertThat(dataset.readAtOffsets(last.master(), keys))
                    .flatMap(RedisDataset.Reading::states)
                    .map(RedisKeyState::key)
                    .containsExactlyInAnyOrderElementsOf(keys.stream()
                            .filter(key -> last.slots().get(key.slot()) && !key.equals(moved))
                            .toList());
            dataset.write(List.of(RedisKeyState.absent(moved)));
            assertThat(dataset.read(keys))
                    .filteredOn(state -> state.value() == null)
                    .containsExactly(RedisKeyState.absent(moved));

            // The last master refuses to pause, so the first one is resumed.
            redis.run(from, "ACL SETUSER " + RedisDeployment.USER + " -client|pause");
            assertThatThrownBy(() -> new SourcePause(source).pause(Duration.ofHours(1)))
                    .hasMessageContaining("rule +client|pause");
            assertThat(redis.run(to, "PUBLISH channel message")).isEqualTo("0");
            redis.run(from, "ACL SETUSER " + RedisDeployment.USER + " +client|pause");

            int replica = redis.replicaOf(from);
            assertThatThrownBy(() -> dataset.readAtOffsets(local(replica), keys))
                    .hasMessageContaining("a master");
            new SourcePause(source).pause(Duration.ofHours(1));
            redis.kill(from);
            awaitMaster(source, replica);
            try (RespClient client = redis.client(replica)) {
                client.send("FLUSHALL");
                redis.awaitReply(replica, "INFO clients", "blocked_clients:1");
                new SourcePause(source).resume();
                assertThat(client.receive()).isEqualTo("OK");
            }
        }
    }

    private static String id(RedisDeployment redis, int port) {
        return redis.run(port, "CLUSTER MYID").replace("\"", "");
    }
}
