package io.murmur.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.examples.scores.Game;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the write-behind example during a database outage. Kills a node in every round, and the application twice. For
 * ten minutes at full load, use {@code -Drounds=10 -Dseconds=60 -Drate=5000}.
 */
@Tag("kafka")
@Tag("soak")
class DatabaseOutageTest {

    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final int SECONDS = Integer.getInteger("seconds", 4);
    private static final int RATE = Integer.getInteger("rate", 300);
    private static final int NODES = 3;
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(4);
    private static final String ROWS = "SELECT player, score FROM scores";

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void databaseMatchesCacheAfterOutage() throws Exception {
        Files.deleteIfExists(ChildProcesses.log("game"));
        try (Postgres database = new Postgres();
                LocalCluster cluster = NodeProcesses.builder(Path.of("target", "nodes"), NODES)
                        .jvmOptions("-Xmx1g")
                        .start();
                ChildProcesses programs = new ChildProcesses();
                MurmurClient client = connect(cluster)) {
            database.execute("CREATE TABLE scores (player text PRIMARY KEY, score bigint NOT NULL CHECK (score >= 0))");
            client.createCache("scores", CacheOptions.defaults().noEviction());
            Cache<String, String> cache = client.cache("scores", Codec.string(), Codec.string());
            Process game = startGame(programs, cluster, RATE);
            await().atMost(WAIT_TIMEOUT).until(() -> database.rows(ROWS).size() > RATE);
            Map<String, String> before = database.rows(ROWS);

            database.stop();
            long start = System.nanoTime();
            long first = loggedTotal(1);
            cache.put("cheat", "-1");
            for (int round = 1; round <= ROUNDS; round++) {
                cluster.kill(round % NODES);
                awaitWrites(loggedTotal(1) + RATE);
                cluster.start(round % NODES);
                cluster.awaitReady(round % NODES);
                if (round == ROUNDS / 3 || round == 2 * ROUNDS / 3) {
                    ChildProcesses.kill(game);
                    game = startGame(programs, cluster, RATE);
                }
                awaitWrites(first + (long) round * SECONDS * RATE);
            }
            System.out.printf(
                    "database down for %d s: %d writes, %d failed%n",
                    secondsSince(start), loggedTotal(1) - first, loggedTotal(2));
            game.destroy();
            game.waitFor();
            Map<String, String> last = scores(cache);
            assertThat(Maps.difference(before, last).entriesOnlyOnRight()).hasSizeGreaterThan(RATE);

            database.start();
            start = System.nanoTime();
            startGame(programs, cluster, 0);
            await().atMost(WAIT_TIMEOUT)
                    .pollInterval(Duration.ofSeconds(2))
                    .untilAsserted(() -> assertThat(
                                    Sets.symmetricDifference(database.rows(ROWS).entrySet(), last.entrySet()).stream()
                                            .limit(10))
                            .isEmpty());
            System.out.printf("%d rows were equal after %d s%n", last.size(), secondsSince(start));
            await().atMost(WAIT_TIMEOUT)
                    .until(
                            () -> cluster.getJson(0, "/caches/scores"),
                            page -> page != null
                                    && page.path("setAside")
                                            .findValuesAsText("key")
                                            .equals(List.of("cheat")));
        }
    }

    private static MurmurClient connect(LocalCluster cluster) {
        return MurmurClient.builder()
                .seed(cluster.address(0))
                .requestTimeout(Duration.ofSeconds(30))
                .build();
    }

    private static Process startGame(ChildProcesses programs, LocalCluster cluster, int rate) throws IOException {
        return programs.java(
                "game",
                part -> true,
                Game.class.getName(),
                cluster.address(0) + "," + cluster.address(1),
                Postgres.URL,
                Integer.toString(rate));
    }

    private static void awaitWrites(long writes) {
        await().atMost(WAIT_TIMEOUT).pollInterval(Duration.ofMillis(500)).until(() -> loggedTotal(1) >= writes);
    }

    /** Sums a counter from the game's log: 1 for writes, 2 for failures. */
    private static long loggedTotal(int group) throws IOException {
        return Pattern.compile("(\\d+) writes, (\\d+) failed")
                .matcher(Files.readString(ChildProcesses.log("game")))
                .results()
                .mapToLong(line -> Long.parseLong(line.group(group)))
                .sum();
    }

    /** Reads at ALL, to include partial writes that the game's shutdown interrupted. */
    private static Map<String, String> scores(Cache<String, String> cache) {
        Map<String, String> scores = new HashMap<>();
        for (List<String> batch : Lists.partition(
                IntStream.range(0, Game.PLAYERS).mapToObj(i -> "player-" + i).toList(), 1000)) {
            BatchResult<String, String> read =
                    cache.getAll(batch, RequestOptions.defaults().consistency(ConsistencyLevel.ALL));
            assertThat(read.failed()).isEmpty();
            scores.putAll(read.succeeded());
        }
        return scores;
    }

    private static long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - nanos);
    }
}
