package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.masterreplica.MasterReplica;
import io.murmur.node.demo.LocalCluster;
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
 * Clients that talk to one node at a time, and ask the nodes as they would ask Redis Sentinels which: all at once, while the node that they
 * write to is lost. All of them have the same address, hence the same node.
 */
@Tag("redis")
@Timeout(180)
class SentinelTest {

    private static final int NODES = 3;
    private static final int BASE_PORT = 7521;
    static final String MASTER = "mymaster";
    private static final int MORE = 60;
    /** After which a call fails; some clients have none, or a minute. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** How a node is lost. */
    enum Fault {
        KILLED,
        STOPPED,
        FROZEN
    }

    private final LocalCluster cluster =
            new LocalCluster(Path.of("target", "sentinel"), BASE_PORT, NODES, NODES, List.of(), List.of("-Xmx512m"));
    private final List<SteadyWriter> writers = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        cluster.checkPorts();
        cluster.prepareFolder();
        cluster.startFounders();
        for (int node = 0; node < NODES; node++) {
            cluster.awaitReady(node);
        }
        Await.until("all nodes name one master", PATIENCE, () -> masters().size() == 1);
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
            all.add(new HostAndPort("127.0.0.1", cluster.respPort(node)));
        }
        return all;
    }

    private Set<HostAndPort> masters() {
        return nodes().stream().map(SentinelTest::masterSaidBy).collect(Collectors.toSet());
    }

    static HostAndPort masterSaidBy(HostAndPort node) {
        try (Jedis jedis = new Jedis(node)) {
            List<String> said = jedis.sentinelGetMasterAddrByName(MASTER);
            return new HostAndPort(said.get(0), Integer.parseInt(said.get(1)));
        }
    }

    // ---- the clients, as their manuals have it

    private void startAll(Fault fault) throws IOException {
        jedis();
        if (fault != Fault.FROZEN) {
            // It goes elsewhere when its connection closes, and that of a frozen process does not.
            lettuce();
        }
        lettuceThatListens();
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
        var calls = client.connect().sync();
        writers.add(SteadyWriter.start("Lettuce", key -> calls.set(key, key), client::shutdown));
    }

    private void lettuceThatListens() {
        io.lettuce.core.RedisClient client = io.lettuce.core.RedisClient.create();
        var calls = MasterReplica.connect(client, io.lettuce.core.codec.StringCodec.UTF8, sentinels())
                .sync();
        writers.add(SteadyWriter.start("MasterReplica", key -> calls.set(key, key), client::shutdown));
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
     * What {@code spring.data.redis.sentinel.master} and {@code .nodes} make, with {@code .timeout} and {@code .lettuce.read-from=upstream},
     * which has Lettuce listen.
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
        SpringCalls calls = new SpringCalls(factory);
        writers.add(SteadyWriter.start("Spring", key -> calls.set(key, key), calls::close));
    }

    private void program(String library) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of("node", "run").toAbsolutePath().toString(), "sentinel.js", library, library + ":"));
        nodes().forEach(node -> command.add(node.toString()));
        writers.add(SteadyWriter.start(library, command));
    }

    // ---- what becomes of them

    @Test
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
        tell("before");
        int lost = nodes().indexOf(masters().iterator().next());

        switch (fault) {
            case KILLED -> cluster.kill(lost);
            case STOPPED -> cluster.process(lost).destroy();
            case FROZEN -> LostNodes.signal("STOP", cluster.process(lost));
        }
        try {
            awaitMore();
        } finally {
            tell(fault.name());
            if (fault == Fault.FROZEN) {
                LostNodes.signal("CONT", cluster.process(lost));
            }
        }
        checkAcknowledged(nodes().get((lost + 1) % NODES));
    }

    /** For the table in docs/redis.md. */
    private void tell(String when) {
        for (SteadyWriter writer : writers) {
            System.out.println(when + ": " + writer);
            writer.countAnew();
        }
    }

    private void awaitMore() {
        Map<SteadyWriter, Integer> targets = writers.stream()
                .collect(Collectors.toMap(
                        writer -> writer, writer -> writer.acknowledged().size() + MORE));
        targets.forEach((writer, target) -> Await.until(
                writer.name() + " makes progress",
                PATIENCE,
                () -> writer.acknowledged().size() >= target));
    }

    private void checkAcknowledged(HostAndPort node) {
        try (RedisClient reader = RedisClient.create(node.getHost(), node.getPort())) {
            for (SteadyWriter writer : writers) {
                for (String key : writer.acknowledged()) {
                    Await.until("an answer about " + key, PATIENCE, () -> isFound(reader, key));
                }
            }
        }
    }

    /** False when the cluster cannot tell: a node that goes on after a pause may be late once more. */
    private static boolean isFound(RedisClient reader, String key) {
        try {
            assertThat(reader.get(key)).as(key).isEqualTo(key);
            return true;
        } catch (JedisException notNow) {
            return false;
        }
    }
}
