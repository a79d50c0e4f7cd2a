package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.murmur.fixtures.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Stores a list on nodes with 256 MiB of heap. At full scale it has ten million elements and 1 GiB.
 */
@Tag("soak")
@Tag("scale")
class LargeCollectionSoakTest {

    private static final int ELEMENTS = Scale.of(10_000_000);
    private static final int ELEMENT_BYTES = 108;
    private static final long BYTES = (long) ELEMENTS * ELEMENT_BYTES;
    private static final int BATCH = 1000;
    private static final String KEY = "large";

    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void listSurvivesRestartAndRebalancingAndDeletionFreesTheDisk() throws Exception {
        try (Nodes nodes = Nodes.start("large-collection");
                RedisClient client =
                        RedisClient.create("redis://" + nodes.redisAddresses().getFirst())) {
            try (var connection = client.connect()) {
                for (int first = 0; first < ELEMENTS; first += BATCH) {
                    assertThat(connection.sync().rpush(KEY, batch(first).toArray(String[]::new)))
                            .isEqualTo(first + BATCH);
                }
            }
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                nodes.whileKilled(node, () -> {});
            }
            nodes.awaitReady();
            RedisCommands<String, String> redis = client.connect().sync();
            assertComplete(redis);

            nodes.startNewcomer();
            await("the newcomer has joined", () -> hasStableMembers(nodes, Nodes.FOUNDERS + 1));
            nodes.requestLeave(2);
            await("a founder has left", () -> hasStableMembers(nodes, Nodes.FOUNDERS));
            nodes.whileKilled(1, () -> assertComplete(redis));

            List<Integer> replicas = List.of(0, 1, Nodes.NEWCOMER);
            await(
                    "the list is in SSTables",
                    () -> replicas.stream().allMatch(node -> nodes.tableBytes(node) > BYTES / 2));
            assertThat(redis.dbsize()).isOne();
            assertThat(redis.del(KEY)).isOne();
            await("the disk is free", () -> replicas.stream().allMatch(node -> nodes.tableBytes(node) < BYTES / 4));
        }
    }

    private static boolean hasStableMembers(Nodes nodes, int count) throws IOException, InterruptedException {
        JsonNode status = nodes.clusterStatus(0);
        return !status.hasNonNull("change")
                && Collections.frequency(status.path("nodes").findValuesAsText("role"), "member") == count;
    }

    private static void assertComplete(RedisCommands<String, String> redis) {
        assertThat(redis.llen(KEY)).isEqualTo(ELEMENTS);
        for (int first = 0; first < ELEMENTS; first += BATCH) {
            assertThat(redis.lrange(KEY, first, first + BATCH - 1L)).isEqualTo(batch(first));
        }
    }

    private static List<String> batch(int first) {
        Random random = new Random(first);
        byte[] bytes = new byte[ELEMENT_BYTES / 4 * 3];
        List<String> elements = new ArrayList<>();
        while (elements.size() < BATCH) {
            random.nextBytes(bytes);
            elements.add(Base64.getEncoder().encodeToString(bytes));
        }
        return elements;
    }

    private static void await(String description, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInSameThread()
                .atMost(Duration.ofMinutes(15))
                .until(condition);
    }
}
