package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.masterreplica.MasterReplica;
import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Verifies that Sentinel clients fail over when their master fails. All clients run concurrently from the same IP
 * address, so they are assigned the same master.
 */
@Tag("redis")
@Timeout(180)
class SentinelTest {

    private static final int NODES = 3;
    static final String MASTER = "mymaster";
    private static final int WRITES_PER_PHASE = 60;
    /** The command timeout. By default, some clients wait for a minute or forever. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    /** The ways in which the master fails. */
    enum Fault {
        KILLED,
        STOPPED,
        FROZEN
    }

    private final NodeProcesses cluster = NodeProcesses.builder(Path.of("target", "sentinel"), NODES)
            .jvmOptions("-Xmx512m")
            .build();
    private final List<SteadyWriter> writers = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        cluster.startEmpty();
        Await.until("all nodes report one master", WAIT_TIMEOUT, () -> masters().size() == 1);
    }

    @AfterEach
    void stop() throws Exception {
        try {
            for (SteadyWriter writer : writers) {
                writer.stop();
            }
        } finally {
            cluster.close();
        }
    }

    private List<HostAndPort> nodes() {
        List<HostAndPort> all = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            all.add(new HostAndPort("127.0.0.1", cluster.sentinelPort(node)));
        }
        return all;
    }

    private Set<HostAndPort> masters() {
        return nodes().stream().map(SentinelTest::masterReportedBy).collect(Collectors.toSet());
    }

    static HostAndPort masterReportedBy(HostAndPort node) {
        try (Jedis jedis = new Jedis(node)) {
            List<String> address = jedis.sentinelGetMasterAddrByName(MASTER);
            return new HostAndPort(address.get(0), Integer.parseInt(address.get(1)));
        }
    }

    // ---- Clients, configured as in their manuals

    private void startAll(Fault fault) throws IOException {
        jedis();
        if (fault != Fault.FROZEN) {
            // Plain Lettuce fails over only when its connection closes, and a paused process closes none.
            lettuce();
        }
        lettuceMasterReplica();
        redisson();
        spring();
        program("ioredis");
        program("node-redis");
    }

    private void jedis() {
        RedisSentinelClient client = RedisSentinelClient.builder()
                .masterName(MASTER)
                .sentinels(Set.copyOf(nodes()))
                .build();
        writers.add(SteadyWriter.start("Jedis", key -> client.set(key, key), client::close));
    }

    private RedisURI sentinels() {
        RedisURI.Builder uri = RedisURI.builder().withSentinelMasterId(MASTER).withTimeout(TIMEOUT);
        nodes().forEach(node -> uri.withSentinel(node.getHost(), node.getPort()));
        RedisURI all = uri.build();
        all.getSentinels().forEach(sentinel -> sentinel.setTimeout(TIMEOUT));
        return all;
    }

    private void lettuce() {
        io.lettuce.core.RedisClient client = io.lettuce.core.RedisClient.create(sentinels());
        var commands = client.connect().sync();
        writers.add(SteadyWriter.start("Lettuce", key -> commands.set(key, key), client::shutdown));
    }

    private void lettuceMasterReplica() {
        io.lettuce.core.RedisClient client = io.lettuce.core.RedisClient.create();
        var commands = MasterReplica.connect(client, io.lettuce.core.codec.StringCodec.UTF8, sentinels())
                .sync();
        writers.add(SteadyWriter.start("MasterReplica", key -> commands.set(key, key), client::shutdown));
    }

    private void redisson() {
        Config config = new Config();
        config.setCodec(StringCodec.INSTANCE);
        config.useSentinelServers()
                .setMasterName(MASTER)
                .addSentinelAddress(
                        nodes().stream().map(node -> "redis://" + node).toArray(String[]::new));
        RedissonClient client = Redisson.create(config);
        writers.add(SteadyWriter.start(
                "Redisson", key -> client.<String>getBucket(key).set(key), client::shutdown));
    }

    /**
     * Starts a writer equivalent to setting {@code spring.data.redis.sentinel.master}, {@code .nodes}, {@code .timeout}
     * and {@code .lettuce.read-from=upstream}. The last makes Lettuce subscribe to Sentinel events.
     */
    private void spring() {
        RedisSentinelConfiguration sentinels = new RedisSentinelConfiguration(
                MASTER, nodes().stream().map(HostAndPort::toString).collect(Collectors.toSet()));
        LettuceConnectionFactory factory = new LettuceConnectionFactory(
                sentinels,
                LettuceClientConfiguration.builder()
                        .commandTimeout(TIMEOUT)
                        .readFrom(ReadFrom.UPSTREAM)
                        .build());
        factory.afterPropertiesSet();
        factory.start();
        SpringCalls commands = new SpringCalls(factory);
        writers.add(SteadyWriter.start("Spring", key -> commands.set(key, key), commands::close));
    }

    private void program(String library) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of("node", "run").toAbsolutePath().toString(), "sentinel.js", library, library + ":"));
        nodes().forEach(node -> command.add(node.toString()));
        writers.add(SteadyWriter.start(library, command));
    }

    // ---- Failover

    @Test
    @Tag("faults")
    void clientsFailOverFromAKilledNodeAndLoseNothing() throws Exception {
        assertFailsOver(Fault.KILLED);
    }

    @ParameterizedTest
    @EnumSource(names = {"STOPPED", "FROZEN"})
    @Tag("soak")
    void clientsFailOverFromAStoppedOrFrozenNodeAndLoseNothing(Fault fault) throws Exception {
        assertFailsOver(fault);
    }

    private void assertFailsOver(Fault fault) throws Exception {
        startAll(fault);
        awaitMore();
        printStatistics("before");
        int lost = masters().iterator().next().getPort() - cluster.respPort(0);

        switch (fault) {
            case KILLED -> cluster.kill(lost);
            case STOPPED -> cluster.process(lost).destroy();
            case FROZEN -> Processes.signal(cluster.process(lost), "STOP");
        }
        try {
            awaitMore();
        } finally {
            printStatistics(fault.name());
            if (fault == Fault.FROZEN) {
                Processes.signal(cluster.process(lost), "CONT");
            }
        }
        checkAcknowledged(new HostAndPort("127.0.0.1", cluster.respPort((lost + 1) % NODES)));
    }

    /** Prints and resets each writer's statistics, which the documentation quotes. */
    private void printStatistics(String when) {
        for (SteadyWriter writer : writers) {
            System.out.println(when + ": " + writer);
            writer.resetStatistics();
        }
    }

    private void awaitMore() {
        Map<SteadyWriter, Integer> targets = writers.stream()
                .collect(Collectors.toMap(
                        writer -> writer, writer -> writer.acknowledged().size() + WRITES_PER_PHASE));
        targets.forEach((writer, target) -> Await.until(
                writer.name() + " makes progress",
                WAIT_TIMEOUT,
                () -> writer.acknowledged().size() >= target));
    }

    private void checkAcknowledged(HostAndPort node) {
        try (RedisClient reader = RedisClient.create(node.getHost(), node.getPort())) {
            for (SteadyWriter writer : writers) {
                for (String key : writer.acknowledged()) {
                    Await.until("a successful read of " + key, WAIT_TIMEOUT, () -> isFound(reader, key));
                }
            }
        }
    }

    /** Verifies the key's value. Returns false if the read fails, which can happen just after a paused node resumes. */
    private static boolean isFound(RedisClient reader, String key) {
        try {
            assertThat(reader.get(key)).as(key).isEqualTo(key);
            return true;
        } catch (JedisException notNow) {
            return false;
        }
    }
}
