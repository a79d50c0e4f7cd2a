package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the comparison, on which the other tests of this package rely, finds each kind of difference. */
@Tag("redis")
class KeyspaceSnapshotTest {

    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";

    @Test
    void findsEachChange(@TempDir Path folder) throws IOException {
        try (RedisDeployment redis =
                        RedisDeployment.of(RedisRelease.REDIS_8_8, folder).standalone();
                RespClient client = redis.client(redis.master())) {
            client.call(
                    "EVAL",
                    "for i = 1, 10001 do redis.call('RPUSH', 'long', i); redis.call('ZADD', 'scores', i, i) end",
                    "0");
            assertFound(client, "LSET", "long", "-1", "other");
            assertFound(client, "ZINCRBY", "scores", "0.000000001", "10001");
            client.call("DEL", "long", "scores");

            List<String> changes = List.of(
                    "SET string a",
                    "SET string b",
                    "PEXPIREAT string 9000000000000",
                    "PEXPIREAT string 9000000000001",
                    "PERSIST string",
                    "DEL string",
                    "PFADD counter a",
                    "PFADD counter b",
                    "RPUSH list a b",
                    "LMOVE list list LEFT RIGHT",
                    "SADD set a",
                    "SADD set b",
                    "HSET hash f a g a",
                    "HSET hash f b",
                    "HPEXPIREAT hash 9000000000000 FIELDS 1 f",
                    "HPEXPIREAT hash 9000000000001 FIELDS 1 f",
                    "XADD stream 1-1 f a",
                    "XSETID stream 2-2",
                    "XSETID stream 2-2 ENTRIESADDED 5",
                    "XGROUP CREATE stream group 0",
                    "XGROUP CREATECONSUMER stream group first",
                    "XREADGROUP GROUP group first STREAMS stream >",
                    "XCLAIM stream group first 0 1-1 TIME 1000 RETRYCOUNT 1",
                    "XCLAIM stream group first 0 1-1 TIME 1000 RETRYCOUNT 2",
                    "XCLAIM stream group second 0 1-1 TIME 1000 RETRYCOUNT 2",
                    "XACK stream group 1-1",
                    "XGROUP SETID stream group 1-1 ENTRIESREAD 3",
                    "COPY set set DB 15");
            for (String change : changes) {
                assertFound(client, change.split(" "));
            }
            assertFound(client, "FUNCTION", "LOAD", LIBRARY);
            assertFound(client, "FUNCTION", "LOAD", "REPLACE", LIBRARY.replace('1', '2'));
        }
    }

    private static void assertFound(RespClient client, String... change) throws IOException {
        KeyspaceSnapshot before = KeyspaceSnapshot.of(client);
        assertThat(KeyspaceSnapshot.of(client).differences(before)).isEmpty();

        client.call(change);

        assertThat(KeyspaceSnapshot.of(client).differences(before))
                .as(String.join(" ", change))
                .hasSize(1);
    }
}
