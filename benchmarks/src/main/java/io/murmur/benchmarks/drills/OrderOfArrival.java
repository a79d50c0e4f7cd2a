package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.RedisProcesses;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Drill in which Spring Data Redis evicts without waiting, and reads over another connection: how often does the old value come? A read that follows at once often leaves the client before
 * the eviction, and no server can help that. After a short pause the eviction has arrived, and is not on the disks yet.
 */
final class OrderOfArrival {

    private static final int TURNS = 3_000;
    private static final int PAUSE_MICROS = 200;

    /** Of the turns, so many more than Redis has are taken for chance. */
    private static final int CHANCE = TURNS / 100;

    private record OldValues(long ofMurmur, long ofRedis) {}

    private OrderOfArrival() {}

    static void play(Drill drill) throws IOException, InterruptedException {
        try (LocalCluster nodes = drill.cluster.start();
                RedisProcesses redis = RedisProcesses.one(
                        drill.cluster.data().resolve("redis"),
                        nodes.respPort(Drill.NODES),
                        RedisProcesses.Appending.NO)) {
            List<LettuceConnectionFactory> servers = List.of(connect(nodes.respPort(0)), connect(redis.port()));
            try {
                count(servers, "warm-up", 0);
                OldValues atOnce = count(servers, "at-once", 0);
                drill.note("old values in " + Drill.text(TURNS) + " turns, read at once: one Redis", atOnce.ofRedis());
                drill.note("the same: Murmur", atOnce.ofMurmur());
                OldValues paused = count(servers, "paused", PAUSE_MICROS);
                drill.note("read " + PAUSE_MICROS + " µs later: one Redis", paused.ofRedis());
                drill.atMost("the same: Murmur", paused.ofMurmur(), paused.ofRedis() + CHANCE);
            } finally {
                servers.forEach(LettuceConnectionFactory::destroy);
            }
        }
    }

    private static LettuceConnectionFactory connect(int port) {
        LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", port);
        connections.afterPropertiesSet();
        connections.start();
        return connections;
    }

    /** Asks both servers in turns. */
    private static OldValues count(List<LettuceConnectionFactory> servers, String name, int pauseMicros) {
        List<Cache> caches = servers.stream()
                .map(server ->
                        Objects.requireNonNull(RedisCacheManager.create(server).getCache(name)))
                .toList();
        long[] old = new long[caches.size()];
        for (int key = 0; key < TURNS; key++) {
            for (int server = 0; server < old.length; server++) {
                old[server] += isThereAfterItsEviction(caches.get(server), key, pauseMicros) ? 1 : 0;
            }
        }
        return new OldValues(old[0], old[1]);
    }

    private static boolean isThereAfterItsEviction(Cache cache, int key, int pauseMicros) {
        cache.putIfAbsent(key, "old");
        if (cache.get(key) == null) {
            throw new IllegalStateException("this run shows nothing: a value was not put");
        }
        cache.evict(key);
        LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(pauseMicros));
        return cache.get(key) != null;
    }
}
