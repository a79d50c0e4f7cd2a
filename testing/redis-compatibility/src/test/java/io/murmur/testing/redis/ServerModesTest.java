package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the replies from which clients detect the kind of server with those of a Valkey of each kind. */
@Tag("redis")
class ServerModesTest {

    /** Each line has a command, and a pattern for the parts of its reply that must match. Errors must be equal. */
    private static final String PROBES = """
            SENTINEL MASTER main -> "[a-z-]+"(?=,)
            SENTINEL GET-MASTER-ADDR-BY-NAME main -> "127.0.0.1"
            HELLO 2 -> "mode".*"modules"
            INFO -> _mode:\\w+|cluster_enabled:.|role:\\w+|# (Sentinel|Keyspace)|sentinel_masters:.|master0:[^:]+
            ROLE -> "[a-z]+"
            CONFIG GET cluster-enabled -> .+
            COMMAND INFO sentinel cluster get -> \\["(sentinel|cluster|get)"
            CLUSTER INFO -> cluster_(state|slots_ok|size):\\w+
            CLUSTER NODES -> myself,master|connected 0-16383
            CLUSTER SLOTS -> 0, 16383, ."127.0.0.1", PORT
            CLUSTER SHARDS -> "slots".*?]|"port".*"role", "master"|"health", "online"
            CLUSTER KEYSLOT foo -> .+
            CLUSTERSCAN 0 -> ^.
            ASKING -> .+
            READONLY -> .+
            READWRITE -> .+
            SELECT 1 -> .+
            MGET {a}1 {a}2 -> .+
            CLIENT SETNAME probe -> .+
            PING -> .+
            ECHO hello -> .+
            MULTI -> .+
            CLUSTER COUNTKEYSINSLOT 1 -> .+
            EXEC -> .+
            SUBSCRIBE +switch-master -> .+
            """;

    @Test
    void eachPortRepliesAsValkeyOfItsKind(@TempDir Path folder) throws IOException {
        RedisDeployment.Builder valkey = RedisDeployment.of(RedisRelease.VALKEY_9_1, folder);
        String clusterOptions = "--cluster-enabled yes --cluster-databases 16 --cluster-announce-ip 127.0.0.1";
        try (RedisDeployment monitored = valkey.sentinel();
                RedisDeployment cluster =
                        valkey.options(clusterOptions.split(" ")).standalone();
                EmbeddedMurmur node = EmbeddedMurmur.startWithRedisPort()) {
            cluster.run(cluster.master(), "CLUSTER ADDSLOTSRANGE 0 16383");
            cluster.awaitReply(cluster.master(), "CLUSTER INFO", "cluster_state:ok");

            assertSameReplies(node.redisPort(), monitored.master());
            assertSameReplies(node.redisClusterPort(), cluster.master());
            assertSameReplies(node.redisSentinelPort(), monitored.sentinelPort());
        }
    }

    private static void assertSameReplies(int murmur, int valkey) throws IOException {
        Iterator<String> expected = probe(valkey).iterator();
        probe(murmur).forEach(reply -> assertThat(reply).isEqualTo(expected.next()));
    }

    private static List<String> probe(int port) throws IOException {
        List<String> results = new ArrayList<>();
        try (RespClient client = new RespClient(port)) {
            assertThat(client.run("INFO server")).contains("tcp_port:" + port);
            for (String line : PROBES.lines().toList()) {
                String[] probe = line.split(" -> ", 2);
                String reply = client.run(probe[0]).replace(", " + port + ",", ", PORT,");
                Pattern compared = Pattern.compile(reply.startsWith("(error)") ? ".+" : probe[1]);
                List<String> parts = compared.matcher(reply)
                        .results()
                        .map(MatchResult::group)
                        .toList();
                assertThat(parts).as("%s: %s", line, reply).isNotEmpty();
                results.add(probe[0] + ": " + parts);
            }
        }
        return results;
    }
}
