package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisRelease.REDIS_8_8;
import static io.murmur.fixtures.RedisRelease.VALKEY_9_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.scan.ScanFollower;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import redis.clients.jedis.HostAndPort;

/** Follows a Cluster into Murmur without {@code PSYNC}, while slots move and a master changes. */
@Tag("redis")
@Tag("soak")
class ScanningClusterTest {
    private static final String HOST = "127.0.0.1";

    @ParameterizedTest
    @SampledReleases({REDIS_8_8, VALKEY_9_1})
    void copiesAllAgainOnlyAfterFailover(RedisRelease release, @TempDir Path folder) throws Exception {
        try (LocalCluster murmur = NodeProcesses.builder(folder.resolve("node"), 1)
                        .defaultShards()
                        .jvmOptions("-Xmx512m")
                        .start();
                RedisDeployment redis = RedisDeployment.of(release, folder)
                        .options("--notify-keyspace-events", "EA")
                        .cluster(3, 1)) {
            List<HostAndPort> redisPorts = List.of(new HostAndPort(HOST, murmur.respPort(0)));
            List<Integer> masters = redis.masters();
            try (MurmurClient client =
                            MurmurClient.builder().seed(murmur.address(0)).build();
                    RedisSource source = new RedisSource(new HostAndPort(HOST, masters.getLast()), RedisLogin.NONE);
                    ScanFollower follower = new ScanFollower(
                            source,
                            new MurmurTarget(client, "default", redisPorts, RedisLogin.NONE),
                            KeyFilter.ALL,
                            folder)) {
                // The tag {b} is in slot 3300, which the first master owns.
                int first = masters.getFirst();
                run(redis, first, "MSET a{b} 1 b{b} 2", "XADD s{b} 1-1 f v", "XGROUP CREATE s{b} g 0");
                run(redis, first, "HSET h{b} f v", "HPEXPIREAT h{b} 4000000000000 FIELDS 1 f");
                String library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
                for (int master : masters) {
                    redis.cli("-p", "" + master, "FUNCTION", "LOAD", library);
                }
                follower.step();

                int second = masters.get(1);
                if (release == RedisRelease.VALKEY_9_1) {
                    String id = redis.run(second, "CLUSTER MYID").replace("\"", "");
                    run(redis, first, "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE " + id);
                } else {
                    run(redis, second, "CLUSTER MIGRATION IMPORT 3300 3300");
                }
                for (int port : redis.ports()) {
                    redis.awaitReply(port, "CLUSTER SLOTS", "[3300, 3300, ");
                }
                run(redis, second, "INCR a{b}", "XREADGROUP GROUP g c STREAMS s{b} >", "HPERSIST h{b} FIELDS 1 f");
                follower.drain();
                assertThat(KeyspaceSnapshot.of(murmur.respPort(0))
                                .without("murmur:migration")
                                .differences(redis.snapshot()))
                        .isEmpty();
                assertThat(follower.progress().fullCopies()).isEqualTo(1);

                int replica = redis.replicaOf(second);
                run(redis, replica, "CLUSTER FAILOVER");
                for (int port : redis.ports()) {
                    redis.awaitReply(port, "CLUSTER SLOTS", "[3300, 3300, [\"" + HOST + "\", " + replica);
                }
                run(redis, replica, "DEL b{b}", "XACK s{b} g 1-1");
                follower.drain();
                assertThat(KeyspaceSnapshot.of(murmur.respPort(0))
                                .without("murmur:migration")
                                .differences(redis.snapshot()))
                        .isEmpty();
                assertThat(follower.progress().fullCopies()).isEqualTo(2);
            }
        }
    }

    private static void run(RedisDeployment redis, int port, String... lines) {
        for (String line : lines) {
            assertThat(redis.run(port, line)).doesNotStartWith("(error)");
        }
    }
}
