package io.murmur.migration.scan;

import static io.murmur.migration.redis.ScriptedRedis.bulk;
import static io.murmur.migration.redis.ScriptedRedis.words;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.ScriptedRedis;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class KeyspaceSubscriptionTest {
    private static final String PONG = words("pong");

    @AutoClose
    private final ScriptedRedis master = new ScriptedRedis();

    @AutoClose
    private final RedisSource source = new RedisSource(master.address(), RedisLogin.NONE);

    private final List<DatabaseKey> changed = new CopyOnWriteArrayList<>();

    KeyspaceSubscriptionTest() {
        master.on("CONFIG GET", words("notify-keyspace-events AE"));
        master.on("PING", PONG);
    }

    private KeyspaceSubscription open() throws IOException {
        return KeyspaceSubscription.open(source, master.address(), changed::add);
    }

    @Test
    void ignoresMissesAndSimilarChannels() throws IOException {
        master.on(
                "PING",
                words(
                        "pmessage * __keyevent@1__:set a",
                        "pmessage * __keyevent@1__:keymiss b",
                        "pmessage * __keyevent@x__:set c",
                        "pmessage * __keyevent@ d",
                        "pmessage * __keyspace@12__:e__:f del",
                        "pong"),
                PONG);
        try (KeyspaceSubscription subscription = open()) {
            subscription.poll();
        }
        assertThat(changed)
                .containsExactly(new DatabaseKey(1, "a".getBytes(UTF_8)), new DatabaseKey(12, "e__:f".getBytes(UTF_8)));
    }

    @Test
    void keepsFailingOnceChangesMayHaveBeenMissed() throws IOException {
        master.on("PING", "-LOADING\r\n", PONG);
        try (KeyspaceSubscription subscription = open()) {
            assertThatThrownBy(subscription::poll).hasMessageContaining("LOADING");
            assertThatThrownBy(subscription::poll).hasMessageContaining("LOADING");
        }
    }

    @Test
    void suggestsASettingThatKeepsTheCurrentFlags() {
        master.on("CONFIG GET", words("notify-keyspace-events xKE"));
        assertThatThrownBy(this::open).isInstanceOf(MigrationException.class).hasMessageContaining("to 'xKEA'");
    }

    @Test
    void detectsAFlushAndMissingNotificationsFromStatistics() throws IOException {
        master.on("CONFIG GET", "-ERR unknown command\r\n");
        master.on(
                "INFO commandstats",
                bulk("cmdstat_incr:calls=1"),
                bulk("cmdstat_incr:calls=2,failed_calls=1\ncmdstat_flushdb:calls=1"),
                bulk("cmdstat_incr:calls=3,failed_calls=1"));
        try (KeyspaceSubscription subscription = open()) {
            assertThat(subscription.pollAndCheck()).containsExactly(KeyspaceSubscription.SilentChange.ALL_KEYS);
            assertThatThrownBy(subscription::pollAndCheck)
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("no notification for the command incr");
        }
    }
}
