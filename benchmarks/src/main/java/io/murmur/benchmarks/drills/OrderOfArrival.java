package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.RedisProcesses;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.IntStream;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Drill in which Spring Data Redis evicts without waiting, and reads over another connection: how often does the old value come? */
final class OrderOfArrival {

    private static final int TURNS = 3_000;

    /** Of the turns, so many more than Redis has are taken for chance. */
    private static final int CHANCE = TURNS / 100;

    private OrderOfArrival() {}

    static void play(Drill drill) throws IOException, InterruptedException {
        try (LocalCluster nodes = drill.cluster.start();
                RedisProcesses redis = RedisProcesses.one(
                        drill.cluster.data().resolve("redis"),
                        nodes.respPort(Drill.NODES),
                        RedisProcesses.Appending.NO)) {
            // Not counted: the client compiles what it runs.
            oldValues(redis.port());
            long ofMurmur = oldValues(nodes.respPort(0));
            long ofRedis = oldValues(redis.port());
            drill.note("old values from one Redis in " + Drill.text(TURNS) + " turns", ofRedis);
            drill.atMost("old values from Murmur", ofMurmur, ofRedis + CHANCE);
        }
    }

    private static long oldValues(int port) {
        LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", port);
        connections.afterPropertiesSet();
        connections.start();
        try {
            Cache cache =
                    Objects.requireNonNull(RedisCacheManager.create(connections).getCache("books"));
            return IntStream.range(0, TURNS)
                    .filter(key -> isThereAfterItsEviction(cache, key))
                    .count();
        } finally {
            connections.destroy();
        }
    }

    private static boolean isThereAfterItsEviction(Cache cache, int key) {
        cache.putIfAbsent(key, "old");
        if (cache.get(key) == null) {
            throw new IllegalStateException("this run shows nothing: a value was not put");
        }
        cache.evict(key);
        return cache.get(key) != null;
    }
}
