package io.murmur.migration.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.redis.FunctionLibraries;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;

/** Follows a real Redis. A second one stands in for Murmur. */
@Tag("slow")
class ScanFollowerTest {
    private final List<AutoCloseable> resources = new ArrayList<>();
    private Path folder;
    private RespClient origin;
    private RespClient replica;
    private RedisSource source;
    private RedisSource target;
    private ScanFollower follower;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        this.folder = folder;
        // Without this rate, a server takes up to 100 ms to stop.
        OriginalRedis from = closing(OriginalRedis.start(folder, "--hz", "200", "--notify-keyspace-events", "EAm"));
        OriginalRedis to = closing(OriginalRedis.start(folder, "--hz", "200"));
        origin = closing(from.client());
        replica = closing(to.client());
        run("ACL SETUSER migrator on >secret ~* &* +@all");
        source = closing(
                new RedisSource(new HostAndPort("127.0.0.1", from.port()), new RedisLogin(null, "migrator", "secret")));
        target = closing(new RedisSource(new HostAndPort("127.0.0.1", to.port()), RedisLogin.NONE));
        follower = newFollower(KeyFilter.ALL);
    }

    private ScanFollower newFollower(KeyFilter filter) {
        return closing(new ScanFollower(source, new RedisDataset(target, filter), filter, libraries -> {
            try (RedisConnection connection = target.connect(target.masters().getFirst())) {
                FunctionLibraries.write(libraries, connection, folder.resolve("libraries"));
            }
        }));
    }

    private <T extends AutoCloseable> T closing(T resource) {
        resources.addFirst(resource);
        return resource;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    private void run(String... lines) throws IOException {
        for (String line : lines) {
            origin.call(line.split(" "));
        }
    }

    private void assertDrainsToEqualData(int fullCopies) throws Exception {
        follower.drain();
        assertThat(KeyspaceSnapshot.of(replica).without("murmur:migration").differences(KeyspaceSnapshot.of(origin)))
                .isEmpty();
        assertThat(follower.progress().fullCopies()).isEqualTo(fullCopies);
    }

    private static DatabaseKey key(String name) {
        return new DatabaseKey(0, name.getBytes(UTF_8));
    }

    private static String library(String name, int result) {
        return "#!lua name=%s\nredis.register_function('%s', function() return %d end)".formatted(name, name, result);
    }

    @ParameterizedTest
    @ValueSource(strings = {"EAm", "KA"})
    void copiesAndFollowsAllDatabases(String flags) throws Exception {
        run("CONFIG SET notify-keyspace-events " + flags, "SET gone 1", "RPUSH list a b", "HSET \u00ff__:x f v");
        follower.step();
        assertThat(follower.progress().copiedKeys()).isEqualTo(3);

        run("DEL gone", "PEXPIREAT list 9000000000000", "MOVE list 15", "HSET \u00ff__:x f w", "PUBLISH __keyevent@ x");
        run("CLIENT PAUSE 60000 WRITE");
        assertDrainsToEqualData(1);

        follower.drain();
        assertThat(follower.progress().changes()).isEqualTo(4);
    }

    @Test
    void copiesKeyAgainThatChangesWhileItIsCopied() throws Exception {
        run("SET key old");
        follower.onChange(key -> {
            try {
                follower.onChange(ignored -> {});
                run("SET key new");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        assertDrainsToEqualData(1);
        assertThat(replica.run("GET key")).isEqualTo("\"new\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"FLUSHALL", "FLUSHDB", "SWAPDB 0 1", "CLIENT KILL TYPE pubsub"})
    void copiesAllAgainWhenNotificationsAreMissing(String command) throws Exception {
        run("MSET a 1 b 2");
        follower.step();
        run(command, "DEL a", "SET c 3");
        assertDrainsToEqualData(2);
    }

    @Test
    void keepsChangesWhileTheReplicaFails() throws Exception {
        follower.step();
        run("SET a 1");
        replica.run("CONFIG SET maxmemory 1");
        assertThatThrownBy(follower::drain).isExactlyInstanceOf(IOException.class);
        replica.run("CONFIG SET maxmemory 0");
        assertDrainsToEqualData(1);
    }

    @Test
    void followsConsumerGroups() throws Exception {
        run("XADD s 1-1 f v", "XADD s 2-1 f v", "XGROUP CREATE s g 0", "XGROUP CREATECONSUMER s g c");
        follower.step();
        for (String silent : List.of("XREADGROUP GROUP g c STREAMS s >", "XACK s g 1-1", "XCLAIM s g c 0 2-1")) {
            run(silent);
            assertDrainsToEqualData(1);
        }
    }

    @Test
    void restartRemovesOnlyWhatTheSourceHasDeleted() throws Exception {
        replica.call("FUNCTION", "LOAD", library("foreign", 0));
        origin.call("FUNCTION", "LOAD", library("kept", 1));
        origin.call("FUNCTION", "LOAD", library("deleted", 1));
        run("MSET a 1 b 2");
        follower.step();
        follower.close();

        run("DEL a", "FUNCTION DELETE deleted");
        follower = newFollower(KeyFilter.ALL);
        follower.step();
        origin.call("FUNCTION", "LOAD", "REPLACE", library("kept", 2));
        follower.drain();

        assertThat(replica.run("FUNCTION DELETE foreign")).isEqualTo("OK");
        assertDrainsToEqualData(1);
    }

    @Test
    void skipsFilteredKeys() throws Exception {
        follower = newFollower(new KeyFilter(List.of("tmp:*".getBytes(UTF_8)), Set.of()));
        run("MSET tmp:1 1 a 1");
        follower.step();
        run("SET tmp:2 1");
        follower.drain();
        follower.finish();
        assertThat(replica.run("KEYS *")).isEqualTo("[\"a\"]");
    }

    @Test
    void inspectsKeyThatHasJustChanged() throws Exception {
        follower.step();
        run("SET a 1");
        List<RedisKeyState> inspected = new ArrayList<>();
        follower.inspect(List.of(key("a")), states -> {
            assertThat(replica.run("GET a")).isEqualTo("\"1\"");
            inspected.addAll(states);
        });
        assertThat(inspected).hasSize(1);
    }

    @Test
    void reportsWriteAfterFinish() throws Exception {
        follower.drain();
        assertThat(replica.run("EXISTS murmur:migration")).isEqualTo("1");
        follower.finish();
        follower.step();
        run("SET late 1");
        assertThatThrownBy(() -> {
                    follower.step();
                    follower.step();
                })
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("'late'");
        assertThat(replica.run("DBSIZE")).isEqualTo("0");
    }

    @Test
    void namesTheMissingFlags() throws Exception {
        run("CONFIG SET notify-keyspace-events Egx");
        assertThatThrownBy(follower::step)
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("Set notify-keyspace-events to 'gxEA'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET a 1", "HSET h f v"})
    void noticesMissingNotificationsWithoutConfig(String write) throws Exception {
        run("ACL SETUSER migrator -config", "CONFIG SET notify-keyspace-events Egx");
        follower.drain();
        run(write);
        assertThatThrownBy(follower::drain)
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("sent no notification");
    }

    @Test
    void followsWithoutConfig() throws Exception {
        run("ACL SETUSER migrator -config");
        follower.drain();
        run("SETEX a 1000 1", "PSETEX a 1000000 1", "MSET b 1", "INCR b", "INCRBY b 1", "HSET h f 1", "HMSET h f 2");
        run("HINCRBY h f 1", "LPUSH l a", "RPUSH l b");
        assertDrainsToEqualData(1);
    }
}
