package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RFencedLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;

/**
 * Checks that a contended lock never has two holders, and that fencing tokens increase, while nodes are killed or
 * paused. All holders are threads of this process, so they can see each other.
 */
class MutualExclusionTest {

    private static final int CLIENTS = 3;
    private static final int THREADS = 6;

    /** Redisson's default lease. Spring's is longer. */
    private static final Duration LEASE = Duration.ofSeconds(30);

    /** A request that times out can leave a lock held until its lease ends, so the threads move on to new locks. */
    private static final int ATTEMPTS_PER_LOCK = 30;

    private static Nodes nodes;

    private final List<Runnable> cleanups = new ArrayList<>();
    private final AtomicLong attempts = new AtomicLong();
    private final AtomicLong acquisitions = new AtomicLong();
    private final AtomicLong rejections = new AtomicLong();
    private final Map<String, Holder> holders = new ConcurrentHashMap<>();
    private final Map<String, Long> highestTokens = new ConcurrentHashMap<>();

    /** A client of a lock library. */
    private interface Locks {
        /** Returns null if another thread holds the lock. */
        @Nullable
        Grant tryLock(String name);
    }

    private record Grant(@Nullable Long token, Runnable unlock) {}

    private record Holder(int thread, long requestedNanos) {
        boolean hasValidLease() {
            return System.nanoTime() - requestedNanos < LEASE.toNanos();
        }
    }

    private interface Fault {
        void during(int node, NodeProcesses.Action action) throws Exception;
    }

    @BeforeAll
    static void startCluster() throws Exception {
        nodes = Nodes.start("mutual-exclusion");
    }

    @AfterAll
    static void stopCluster() {
        nodes.close();
    }

    @AfterEach
    void closeClients() {
        cleanups.reversed().forEach(Runnable::run);
    }

    @Test
    @Tag("faults")
    void redissonFencedLockHasOneHolderWhileItsMasterIsKilled() throws Exception {
        contend("fenced-kill-", redissonClients(), nodes::whileKilled, nodes.sentinelMaster());
    }

    @Test
    @Tag("soak")
    void redissonFencedLockHasOneHolderWhileNodesArePaused() throws Exception {
        contend("fenced-pause-", redissonClients(), nodes::whilePaused, 0, 1, 2);
    }

    @Test
    @Tag("soak")
    void springLockHasOneHolderWhileNodesAreKilled() throws Exception {
        contend("spring-kill-", springClients(), nodes::whileKilled, 0, 1, 2);
    }

    private void contend(String prefix, List<Locks> clients, Fault fault, int... victims) throws Exception {
        try (MurmurClient client = nodes.client()) {
            Cache<String, String> resource = client.cache("default", Codec.string(), Codec.string());
            try (Load load = new Load(THREADS, thread -> {
                String lock = prefix + attempts.getAndIncrement() / ATTEMPTS_PER_LOCK;
                attempt(thread, clients.get(thread % CLIENTS), lock, resource);
            })) {
                NodeProcesses.Action progress = () -> load.awaitMore("acquisitions", acquisitions::get, 20);
                progress.run();
                for (int node : victims) {
                    fault.during(node, progress);
                    nodes.awaitReady();
                    progress.run();
                }
            }
        }
        assertThat(rejections).as("attempts that found the lock held").hasPositiveValue();
    }

    private void attempt(int thread, Locks client, String lock, Cache<String, String> resource) {
        Holder holder = new Holder(thread, System.nanoTime());
        Grant grant;
        try {
            grant = client.tryLock(lock);
        } catch (RuntimeException e) {
            // Requests may fail during a fault. The test only waits until enough of them succeed.
            return;
        }
        if (grant == null) {
            rejections.incrementAndGet();
            return;
        }
        enter(lock, holder, grant.token());
        try {
            resource.put("resource-" + lock, "used by " + thread);
        } catch (MurmurException e) {
            // The write only keeps the lock held for a while.
        }
        holders.remove(lock, holder);
        try {
            grant.unlock().run();
            acquisitions.incrementAndGet();
        } catch (RuntimeException e) {
            // The lock may stay held until its lease ends.
        }
    }

    private void enter(String lock, Holder holder, @Nullable Long token) {
        Holder other = holders.put(lock, holder);
        Long highest = token == null ? null : highestTokens.put(lock, token);
        if (holder.hasValidLease()) {
            assertThat(other != null && other.hasValidLease())
                    .as("%s is held by both %s and %s", lock, holder, other)
                    .isFalse();
            if (highest != null) {
                assertThat(token).as("fencing token of %s", lock).isGreaterThan(highest);
            }
        }
    }

    private List<Locks> redissonClients() {
        List<Locks> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Config config = new Config();
            config.useSentinelServers()
                    .setMasterName(Nodes.SENTINEL_MASTER)
                    .setMasterConnectionMinimumIdleSize(2)
                    .setSlaveConnectionMinimumIdleSize(1)
                    .addSentinelAddress(nodes.addressesAt(nodes::sentinelPort).stream()
                            .map(address -> "redis://" + address)
                            .toArray(String[]::new));
            RedissonClient redisson = Redisson.create(config);
            cleanups.add(redisson::shutdown);
            clients.add(name -> {
                RFencedLock lock = redisson.getFencedLock(name);
                Long token = lock.tryLockAndGetToken(10, TimeUnit.MILLISECONDS);
                return token == null ? null : new Grant(token, lock::unlock);
            });
        }
        return clients;
    }

    private List<Locks> springClients() {
        List<Locks> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            LettuceConnectionFactory connections = new LettuceConnectionFactory(
                    new RedisClusterConfiguration(nodes.addressesAt(nodes::clusterModePort)));
            connections.afterPropertiesSet();
            connections.start();
            cleanups.add(connections::destroy);
            RedisLockRegistry registry = new RedisLockRegistry(connections, "spring");
            cleanups.add(registry::destroy);
            clients.add(name -> {
                var lock = registry.obtain(name);
                return lock.tryLock() ? new Grant(null, lock::unlock) : null;
            });
        }
        return clients;
    }
}
