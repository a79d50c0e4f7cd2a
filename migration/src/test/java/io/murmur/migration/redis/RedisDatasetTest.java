package io.murmur.migration.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;

/** Tests limits and errors. {@code RedisSourcesTest} has other releases and topologies. */
@Tag("slow")
class RedisDatasetTest {
    private OriginalRedis redis;
    private RespClient client;
    private RedisSource source;
    private RedisDataset dataset;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        redis = OriginalRedis.start(folder, "--hz", "200", "--databases", "20");
        client = redis.client();
        source = new RedisSource(new HostAndPort("127.0.0.1", redis.port()), RedisLogin.NONE);
        dataset = new RedisDataset(source, KeyFilter.ALL);
    }

    @AfterEach
    void stop() throws IOException {
        if (redis != null) {
            dataset.close();
            source.close();
            client.close();
            redis.close();
        }
    }

    private static DatabaseKey key(int database, String name) {
        return new DatabaseKey(database, name.getBytes(UTF_8));
    }

    @Test
    void limitsTheBytesOfEachBatch() throws Exception {
        for (int i = 0; i < 6; i++) {
            client.run("SETRANGE large" + i + " 3000000 x");
        }
        List<Integer> sizes = new ArrayList<>();
        dataset.scan(keys -> dataset.readInBatches(keys, states -> sizes.add(states.size())));
        assertThat(sizes).containsExactly(2, 2, 2);
    }

    @Test
    void readsMoreElementsThanRestoreAccepts() throws Exception {
        client.call(
                "EVAL",
                "local t = {} for i = 1, 4096 do t[i] = 'x' end"
                        + " for i = 1, 257 do redis.call('RPUSH', 'list', unpack(t)) end",
                "0");
        RedisValue value = dataset.read(List.of(key(0, "list"))).getFirst().value();
        assertThat(value)
                .isInstanceOfSatisfying(
                        RedisValue.Elements.class,
                        list -> assertThat(list.elements().size()).isEqualTo(257 * 4096));
    }

    @Test
    void databaseAbove15MustBeSkipped() throws Exception {
        client.run("SET a 1");
        client.run("COPY a b DB 16");
        assertThatThrownBy(() -> dataset.scan(keys -> {}))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("--skip-database 16");

        List<DatabaseKey> scanned = new ArrayList<>();
        try (RedisDataset filtered = new RedisDataset(source, new KeyFilter(List.of(), Set.of(16)))) {
            filtered.scan(scanned::addAll);
        }
        assertThat(scanned).containsExactly(key(0, "a"));
    }

    @Test
    void missingDatabaseIsEmptyAndRejectsValues() throws Exception {
        client.run("SET a 1");
        DatabaseKey key = key(20, "a");
        assertThat(dataset.read(List.of(key))).containsExactly(RedisKeyState.absent(key));
        dataset.write(List.of(RedisKeyState.absent(key)));
        assertThatThrownBy(() -> dataset.write(
                        List.of(new RedisKeyState(key, new RedisValue.Text(new byte[1]), RedisValue.Field.NEVER))))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("'a' in database 20");
        assertThat(client.run("GET a")).isEqualTo("\"1\"");
    }

    @Test
    void namesTheMissingAclRule() throws Exception {
        List<DatabaseKey> keys = List.of(key(0, "a"));
        client.run("ACL SETUSER default -dump");
        assertThatThrownBy(() -> dataset.read(keys))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("rule +dump");
        client.run("ACL SETUSER default +dump resetkeys");
        assertThatThrownBy(() -> dataset.read(keys))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("rule ~*");
    }

    @Test
    void replacesConnectionsThatTheServerHasClosed() throws Exception {
        List<DatabaseKey> keys = List.of(key(1, "a"));
        dataset.read(keys);
        client.run("CLIENT KILL TYPE normal");
        assertThat(dataset.read(keys)).containsExactly(RedisKeyState.absent(key(1, "a")));
    }
}
