package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.SampleValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills a member, and the joining node, during a join that a low streaming rate prolongs. */
@Tag("faults")
class SlowJoinTest {

    private static final int THIRD = 2;
    private static final List<String> KEYS =
            IntStream.range(0, 100).mapToObj(i -> "key-" + i).toList();

    @Test
    void memberThatMissedDeletionsIsRepairedDuringJoin() throws Exception {
        try (Nodes nodes =
                        Nodes.start("repair-during-join", "streaming-rate=64KiB", "hints=false", "repair-interval=4s");
                MurmurClient client = nodes.client()) {
            assertThat(nodes.murmur(0, "cache set default --read one").exitCode())
                    .isZero();
            Cache<String, String> cache = filled(client, "default");
            addBallast(cache, 400);
            cache.put("kept", "value", ConsistencyLevel.ALL);
            startJoin(nodes);

            nodes.whileKilled(THIRD, () -> KEYS.forEach(key -> cache.delete(key, ConsistencyLevel.QUORUM)));
            Nodes.await("all partitions have been repaired", () -> hasRepairedAllPartitions(nodes, THIRD));

            try (RedisClient redis = RedisClient.create(
                            "redis://" + nodes.redisAddresses().get(THIRD));
                    var connection = redis.connect()) {
                assertThat(connection.sync().get("kept")).isEqualTo("value");
                assertThat(KEYS).map(connection.sync()::get).containsOnlyNulls();
            }
            Nodes.CommandResult repair = nodes.murmur(0, "repair");
            assertThat(repair.exitCode()).as(repair.output()).isZero();
            assertThat(nodes.murmur(0, "status").output()).contains("In progress: 'd' joins");
        }
    }

    private static boolean hasRepairedAllPartitions(Nodes nodes, int node) throws IOException, InterruptedException {
        return Objects.requireNonNull(nodes.getJson(node, "/partitions"))
                .path("items")
                .valueStream()
                .allMatch(partition -> partition.path("lastRepairAgeSeconds").isNumber());
    }

    @Test
    void joinOfDeadNodeIsAbandonedAndRepeatedWhenItReturns() throws Exception {
        try (Nodes nodes = Nodes.start("abandoned-join", "streaming-rate=256KiB");
                MurmurClient client = nodes.client()) {
            assertThat(nodes.murmur(0, "cache create single --replicas 1").exitCode())
                    .isZero();
            Cache<String, String> cache = filled(client, "default");
            Cache<String, String> single = filled(client, "single");
            addBallast(cache, 150);
            startJoin(nodes);
            CompletableFuture<Nodes.CommandResult> watch =
                    CompletableFuture.supplyAsync(() -> nodes.murmur(0, "ring watch"));

            nodes.kill(Nodes.NEWCOMER);
            Nodes.await(
                    "status reports the node",
                    () -> nodes.murmur(0, "status").output().contains("required by the ring change ('d' joins): d"));
            assertThat(nodes.murmur(0, "status").output())
                    .contains("`murmur ring abort`")
                    .doesNotContain("--replace");

            Nodes.CommandResult watched = watch.get(45, TimeUnit.SECONDS);
            assertThat(watched.exitCode()).isEqualTo(1);
            assertThat(watched.output()).contains("The cluster abandoned the change because 'd' was down");
            String report = "'d' joins: abandoned because 'd' was down";
            for (int member = 0; member < Nodes.FOUNDERS; member++) {
                assertThat(nodes.murmur(member, "status").output()).contains(report, "tries again by itself");
            }
            assertThat(Files.readString(Path.of("target", "abandoned-join", "a.log")))
                    .contains(report);
            assertValues(cache, single);

            nodes.startNewcomer();
            Nodes.await(
                    "the node is a member",
                    () -> nodes.clusterStatus(0).at("/lastChange/completed").asBoolean());
            assertValues(cache, single);
            assertThat(nodes.murmur(0, "status").output()).doesNotContain(report);
        }
    }

    private static void assertValues(Cache<String, String> cache, Cache<String, String> single) {
        for (String key : KEYS) {
            assertThat(cache.get(key, ConsistencyLevel.ALL)).contains("value of " + key);
            assertThat(single.get(key)).contains("value of " + key);
        }
    }

    private static Cache<String, String> filled(MurmurClient client, String name) {
        Cache<String, String> cache = client.cache(name, Codec.string(), Codec.string());
        KEYS.forEach(key -> cache.put(key, "value of " + key, ConsistencyLevel.ALL));
        return cache;
    }

    private static void addBallast(Cache<String, String> cache, int values) {
        for (int i = 0; i < values; i++) {
            cache.put("ballast-" + i, SampleValues.text(i, 40_000), ConsistencyLevel.ALL);
        }
    }

    /** Starts the newcomer, and waits until it has some partitions and the change waits for no other node. */
    private static void startJoin(Nodes nodes) throws IOException {
        nodes.startNewcomer();
        Nodes.await(
                "only the newcomer is catching up",
                () -> nodes.hasNewcomerReceivedData()
                        && nodes.clusterStatus(0).at("/change/pending").size() == 1);
    }
}
