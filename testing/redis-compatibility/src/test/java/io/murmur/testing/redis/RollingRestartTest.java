package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.murmur.node.demo.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;

/** Clients that count while the nodes are stopped and started, one after the other: each count is there once, though clients send again. */
@Tag("redis")
@Tag("soak")
class RollingRestartTest {

    private static final int NODES = 3;
    private static final int BASE_PORT = 7561;
    private static final int COUNTERS_EACH = 3;
    private static final int BETWEEN = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path folder = Path.of("");

    private volatile boolean isOver;

    /** A client, and the counter that it alone increases. */
    private final class Counter {
        private final String key;
        private final Client client;
        private final AtomicLong last = new AtomicLong();
        private final AtomicInteger acknowledged = new AtomicInteger();
        private final ConcurrentLinkedQueue<Throwable> errors = new ConcurrentLinkedQueue<>();
        private final ConcurrentLinkedQueue<String> doubled = new ConcurrentLinkedQueue<>();

        Counter(String key, Client client) {
            this.key = key;
            this.client = client;
        }

        void count() {
            int unclear = 0;
            while (!isOver) {
                try {
                    long now = client.increment(key);
                    long before = last.getAndSet(now);
                    // What failed may have been done, once.
                    if (now <= before || now > before + 1 + unclear) {
                        doubled.add(before + " was followed by " + now + " after " + unclear + " errors");
                    }
                    unclear = 0;
                    acknowledged.incrementAndGet();
                } catch (RuntimeException error) {
                    unclear++;
                    errors.add(error);
                }
            }
        }
    }

    @Test
    void eachIncrementIsDoneOnceThoughNodesStop() throws Exception {
        try (LocalCluster cluster =
                new LocalCluster(folder.resolve("cluster"), BASE_PORT, NODES, NODES, List.of(), List.of("-Xmx256m"))) {
            cluster.checkPorts();
            cluster.prepareFolder();
            cluster.startFounders();
            for (int node = 0; node < NODES; node++) {
                cluster.awaitReady(node);
            }
            List<Counter> counters = new ArrayList<>();
            for (int i = 0; i < COUNTERS_EACH; i++) {
                int port = cluster.respPort(i % NODES);
                counters.add(counter("jedis " + i, () -> jedis(port)));
                counters.add(counter("lettuce " + i, () -> lettuce(port)));
            }
            List<Thread> threads = counters.stream()
                    .map(counter -> Thread.ofPlatform().daemon().start(counter::count))
                    .toList();

            awaitMore(counters);
            Process ioredis = new ProcessBuilder("node/run", "counter.js", Integer.toString(cluster.respPort(0)))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            assertThat(ioredis.inputReader().readLine()).isEqualTo("counting");
            Writers applications = applications(cluster);
            for (int node = 0; node < NODES; node++) {
                // By then their keys have shown that they route.
                for (int i = 0; i < 5; i++) {
                    applications.awaitMore();
                }
                cluster.process(node).destroy();
                cluster.process(node).onExit().join();
                awaitMore(counters);
                cluster.start(node);
                cluster.awaitReady(node);
                awaitMore(counters);
            }
            ioredis.getOutputStream().close();
            assertThat(ioredis.inputReader().readLine()).isEqualTo("PASSED");
            Map<String, String> written = applications.stop();
            assertThat(applications.errors()).isEmpty();
            assertThat(written).isNotEmpty();
            applications.close();
            isOver = true;
            for (Thread thread : threads) {
                thread.join();
            }
            for (Counter counter : counters) {
                assertThat(counter.doubled)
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

    /** Clients with their default settings, which write many keys. */
    private static Writers applications(LocalCluster cluster) {
        List<Endpoint> seeds = IntStream.range(0, NODES)
                .mapToObj(node -> Endpoint.local(cluster.respPort(node)))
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

    private Counter counter(String key, Supplier<Client> connect) {
        return new Counter(key, connect.get());
    }

    private static void awaitMore(List<Counter> counters) {
        for (Counter counter : counters) {
            int enough = counter.acknowledged.get() + BETWEEN;
            Await.until(counter.key + " goes on", PATIENCE, () -> counter.acknowledged.get() >= enough);
        }
    }

    private static Client jedis(int port) {
        return new JedisCalls(redis.clients.jedis.RedisClusterClient.builder()
                .nodes(Set.of(new HostAndPort("127.0.0.1", port)))
                .clientConfig(JedisCalls.CONFIG)
                .maxAttempts(20)
                .maxTotalRetriesDuration(Duration.ofSeconds(60))
                .topologyRefreshPeriod(Duration.ofSeconds(1))
                .build());
    }

    private static Client lettuce(int port) {
        RedisClusterClient client = RedisClusterClient.create(RedisURI.create("127.0.0.1", port));
        client.setOptions(LettuceClusterTest.options());
        return new LettuceCalls(client.connect().sync(), client::shutdown);
    }
}
