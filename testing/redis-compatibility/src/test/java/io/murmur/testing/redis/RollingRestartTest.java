package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.csc.CacheConfig;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Verifies that each increment is applied exactly once during a rolling restart, although clients retry. */
@Tag("redis")
@Tag("soak")
class RollingRestartTest {

    private static final int NODES = 3;
    private static final int COUNTERS_PER_LIBRARY = 3;
    private static final int INCREMENTS_PER_PHASE = 100;
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path folder = Path.of("");

    private volatile boolean isStopped;

    /** A client and the counter that only it increments. */
    private final class Counter {
        private final String key;
        private final RedisClientAdapter client;
        private final AtomicLong last = new AtomicLong();
        private final AtomicInteger acknowledged = new AtomicInteger();
        private final ConcurrentLinkedQueue<Throwable> errors = new ConcurrentLinkedQueue<>();
        private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();

        Counter(String key, RedisClientAdapter client) {
            this.key = key;
            this.client = client;
        }

        void count() {
            int inDoubt = 0;
            while (!isStopped) {
                try {
                    long now = client.increment(key);
                    long before = last.getAndSet(now);
                    // Each failed increment may have been applied, but at most once.
                    if (now <= before || now > before + 1 + inDoubt) {
                        violations.add(before + " was followed by " + now + " after " + inDoubt + " errors");
                    }
                    inDoubt = 0;
                    acknowledged.incrementAndGet();
                } catch (RuntimeException error) {
                    inDoubt++;
                    errors.add(error);
                }
            }
        }
    }

    @Test
    void incrementsApplyExactlyOnceDuringRollingRestart() throws Exception {
        try (LocalCluster cluster = NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .jvmOptions("-Xmx256m")
                .start()) {
            List<Counter> counters = new ArrayList<>();
            for (int i = 0; i < COUNTERS_PER_LIBRARY; i++) {
                int port = cluster.clusterModePort(i % NODES);
                counters.add(new Counter("jedis " + i, jedis(port)));
                counters.add(new Counter("lettuce " + i, lettuce(port)));
            }
            List<Thread> threads = counters.stream()
                    .map(counter -> Thread.ofPlatform().daemon().start(counter::count))
                    .toList();

            awaitMore(counters);
            Process ioredis = new ProcessBuilder("node/run", "counter.js", Integer.toString(cluster.clusterModePort(0)))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            assertThat(ioredis.inputReader().readLine()).isEqualTo("counting");
            Writers applications = applications(cluster);
            List<SteadyWriter> writers =
                    List.of(redissonWriter(cluster.clusterModePort(0)), transactionWriter(cluster.respPort(0)));
            for (int node = 0; node < NODES; node++) {
                // Send enough requests for the nodes to detect that these clients route by slot.
                for (int i = 0; i < 5; i++) {
                    applications.awaitMore();
                }
                stopAndCheckClientCache(cluster, node);
                awaitMore(counters);
                cluster.start(node);
                cluster.awaitReady(node);
                awaitMore(counters);
            }
            for (SteadyWriter writer : writers) {
                writer.stop();
                assertThat(writer.failures()).as(writer.name()).isEmpty();
            }
            ioredis.getOutputStream().close();
            assertThat(ioredis.inputReader().readLine()).isEqualTo("PASSED");
            Map<String, String> written = applications.stop();
            assertThat(applications.errors()).isEmpty();
            assertThat(written).isNotEmpty();
            applications.close();
            isStopped = true;
            for (Thread thread : threads) {
                thread.join();
            }
            for (Counter counter : counters) {
                assertThat(counter.violations)
                        .as(counter.key + ", errors: " + counter.errors)
                        .isEmpty();
                long value = Long.parseLong(String.valueOf(counter.client.get(counter.key)));
                int acknowledged = counter.acknowledged.get();
                assertThat(value)
                        .as(counter.key + ", errors: " + counter.errors)
                        .isBetween((long) acknowledged, (long) acknowledged + counter.errors.size());
                counter.client.close();
            }
        }
    }

    /** Stops a node, and verifies that Jedis no longer returns a value that it has cached from that node. */
    private static void stopAndCheckClientCache(LocalCluster cluster, int node) {
        try (var jedis = redis.clients.jedis.RedisClient.builder()
                .hostAndPort("127.0.0.1", cluster.respPort(node))
                .clientConfig(JedisCalls.CONFIG)
                .cacheConfig(CacheConfig.builder().build())
                .build()) {
            jedis.get("cached");
            cluster.process(node).destroy();
            cluster.process(node).onExit().join();
            assertThatThrownBy(() -> jedis.get("cached")).isInstanceOf(JedisConnectionException.class);
        }
    }

    /** Starts clients with default settings that write many keys. */
    private static Writers applications(LocalCluster cluster) {
        List<Endpoint> seeds = IntStream.range(0, NODES)
                .mapToObj(node -> Endpoint.local(cluster.clusterModePort(node)))
                .toList();
        AtomicInteger number = new AtomicInteger();
        return Writers.start("application ", seeds, seed -> {
            if (number.getAndIncrement() % 2 == 0) {
                RedisClusterClient client = RedisClusterClient.create(RedisURI.create(seed.host(), seed.port()));
                return new LettuceCalls(client.connect().sync(), client::shutdown);
            }
            return new JedisCalls(redis.clients.jedis.RedisClusterClient.create(seeds.stream()
                    .map(each -> new HostAndPort(each.host(), each.port()))
                    .collect(Collectors.toSet())));
        });
    }

    private static SteadyWriter redissonWriter(int port) {
        Config config = new Config();
        config.useClusterServers().addNodeAddress("redis://127.0.0.1:" + port);
        RedissonClient client = Redisson.create(config);
        return SteadyWriter.start("redisson", key -> client.getBucket(key).set(key), client::shutdown);
    }

    /** Starts a client that is almost always inside a transaction: each call ends one and begins the next. */
    private static SteadyWriter transactionWriter(int port) {
        RedisClient client = RedisClient.create(RedisURI.create("127.0.0.1", port));
        RedisCommands<String, String> commands = client.connect().sync();
        commands.multi();
        return SteadyWriter.start(
                "transactions",
                key -> {
                    commands.set(key, key);
                    commands.exec();
                    commands.multi();
                },
                client::shutdown);
    }

    private static void awaitMore(List<Counter> counters) {
        counters.stream()
                .collect(Collectors.toMap(
                        counter -> counter, counter -> counter.acknowledged.get() + INCREMENTS_PER_PHASE))
                .forEach((counter, target) -> Await.until(
                        counter.key + " makes progress", WAIT_TIMEOUT, () -> counter.acknowledged.get() >= target));
    }

    private static RedisClientAdapter jedis(int port) {
        return new JedisCalls(redis.clients.jedis.RedisClusterClient.builder()
                .nodes(Set.of(new HostAndPort("127.0.0.1", port)))
                .clientConfig(JedisCalls.CONFIG)
                .maxAttempts(20)
                .maxTotalRetriesDuration(Duration.ofSeconds(60))
                .topologyRefreshPeriod(Duration.ofSeconds(1))
                .build());
    }

    private static RedisClientAdapter lettuce(int port) {
        RedisClusterClient client = RedisClusterClient.create(RedisURI.create("127.0.0.1", port));
        client.setOptions(LettuceClusterTest.options());
        return new LettuceCalls(client.connect().sync(), client::shutdown);
    }
}
