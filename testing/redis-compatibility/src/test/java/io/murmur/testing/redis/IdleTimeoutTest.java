package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares {@code CONFIG SET timeout} with Valkey. */
@Tag("redis")
class IdleTimeoutTest {

    private static final List<String> EXEMPT =
            List.of("SUBSCRIBE a", "PSUBSCRIBE a", "SSUBSCRIBE a", "BLPOP a 0", "XREAD BLOCK 0 STREAMS s $", "MONITOR");
    private static final List<String> CLOSED = List.of("PING", "MULTI", "WATCH a", "SELECT 1", "CLIENT TRACKING ON");

    @Test
    void closesTheSameConnectionsAsValkey(@TempDir Path folder) throws IOException {
        try (RedisDeployment valkey =
                        RedisDeployment.of(RedisRelease.VALKEY_9_1, folder).standalone();
                EmbeddedMurmur node = EmbeddedMurmur.startWithRedisPort()) {
            assertThat(probe(node.redisPort())).isEqualTo(probe(valkey.master()));
        }
    }

    private static List<String> probe(int port) throws IOException {
        List<String> replies = new ArrayList<>();
        List<RespClient> clients = new ArrayList<>();
        try (RespClient active = new RespClient(port)) {
            for (String value : List.of("-1", "2147483648", "soon", "0", "1")) {
                replies.add(active.run("CONFIG SET timeout " + value));
                replies.add(active.run("CONFIG GET timeout"));
            }
            // The exempt clients connect first, so they have been idle longest.
            for (List<String> commands : List.of(EXEMPT, CLOSED)) {
                for (String command : commands) {
                    clients.add(new RespClient(port));
                    clients.getLast().run("CLIENT SETNAME " + (commands.equals(EXEMPT) ? "exempt" : "leaked"));
                    clients.getLast().send(command.split(" "));
                }
            }
            Await.until("the idle connections are closed", () -> count(active, "name=leaked") == 0);
            assertThat(count(active, "name=exempt")).isEqualTo(EXEMPT.size());
        } finally {
            for (RespClient client : clients) {
                client.close();
            }
        }
        return replies;
    }

    private static long count(RespClient client, String field) {
        try {
            return client.run("CLIENT LIST")
                    .lines()
                    .filter(line -> line.contains(field))
                    .count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
