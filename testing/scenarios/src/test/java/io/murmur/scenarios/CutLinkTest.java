package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.scenarios.redis.RedisSession;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the link between two of three nodes, whose clocks differ by 100 ms each, while Redis clients of all nodes use the
 * same keys. Every node still reaches a majority, so every command must succeed, and take effect once.
 */
class CutLinkTest {

    private static final int CLIENTS = 9;

    /** Each kind of request. {@code K} stands for a key. Those with {@code count} increment it once. */
    private static final List<String> REQUESTS = List.of(
            "SET K 1",
            "SET K 2 EX 1000",
            "SET K 3 NX",
            "GET K",
            "DEL K",
            "GETDEL K",
            "GETSET K 4",
            "INCR K",
            "EXPIRE K 1000",
            "MSET K 5 other 6",
            "MGET K other",
            "RPUSH list x",
            "LPOP list",
            "INCR count",
            "MULTI; INCR count; SET K 7; EXEC");

    private final List<String> failures = new ArrayList<>();
    private int remaining;
    private int running;
    private int increments;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void everyCommandSucceedsOnce(long seed) {
        run(seed, 1_500);
    }

    /** With this seed, reservations and transactions block each other several times in a row. */
    @Test
    @Tag("slow")
    void everyCommandOutlastsAChainOfReservations() {
        run(1072403778, 3_000);
    }

    @Test
    @Tag("random")
    void everyCommandSucceedsOnceWithNewSeeds() {
        Seeds.runFor(Duration.ofSeconds(30), seed -> run(seed, 3_000));
    }

    private void run(long seed, int requests) {
        World world = new World(
                seed, WorldSettings.DEFAULT, MurmurProcess.with(Mutant.NONE, SimulationProfile.REDIS), Transcript.NONE);
        Random random = new Random(seed);
        List<NodeId> nodes = new ArrayList<>();
        for (Member member : ThreeNodes.MEMBERS) {
            world.addNode(member.id(), member.name());
            nodes.add(member.id());
        }
        world.publish(ThreeNodes.RING);
        Collections.shuffle(nodes, random);
        world.skew(nodes.get(0), 100);
        world.skew(nodes.get(1), -100);
        world.startAll();
        world.run(Duration.ofSeconds(3));

        remaining = requests;
        running = CLIENTS;
        increments = 0;
        int keys = 1 + random.nextInt(4);
        for (int client = 0; client < CLIENTS; client++) {
            sendNext(new RedisSession(world, nodes.get(client % 3), MurmurProcess::redisOf), random, keys);
        }
        world.runUntil(() -> remaining < 0.9 * requests, Duration.ofMinutes(1));
        Collections.shuffle(nodes, random);
        world.cut(Set.of(nodes.get(0)), Set.of(nodes.get(1)));
        world.cut(Set.of(nodes.get(1)), Set.of(nodes.get(0)));
        assertThat(world.runUntil(() -> running == 0, Duration.ofMinutes(10))).isTrue();

        List<String> count = new ArrayList<>();
        new RedisSession(world, nodes.get(0), MurmurProcess::redisOf).send("GET count", count::add);
        world.runUntil(() -> !count.isEmpty(), Duration.ofSeconds(10));
        assertThat(failures).as("seed %d", seed).isEmpty();
        assertThat(count).as("seed %d", seed).containsExactly(Integer.toString(increments));
        assertThat(world.violations()).isEmpty();
    }

    private void sendNext(RedisSession session, Random random, int keys) {
        if (remaining-- <= 0 || !failures.isEmpty()) {
            running--;
            return;
        }
        String request =
                REQUESTS.get(random.nextInt(REQUESTS.size())).replaceAll("\\bK\\b", "key" + random.nextInt(keys));
        increments += request.contains("count") ? 1 : 0;
        session.send(request, reply -> {
            if (reply.startsWith("failed")) {
                failures.add(reply);
            }
            sendNext(session, random, keys);
        });
    }
}
