package io.murmur.testing.redis;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.redisson.api.RedissonClient;
import org.redisson.api.redisnode.RedisNodes;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Views of clients, and of the nodes that they ask, on which node to turn to for a key. */
final class Views {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final List<Function<String, HostAndPort>> all = new ArrayList<>();

    /** The node that clients turn to, once all have heard of the last change. */
    HostAndPort agreedOn(String key) {
        Set<HostAndPort> nodes = new HashSet<>();
        Await.until("all agree on who serves " + key, PATIENCE, () -> {
            nodes.clear();
            all.forEach(view -> nodes.add(view.apply(key)));
            return nodes.size() == 1;
        });
        return nodes.iterator().next();
    }

    /** Adds a client that asks as it would ask Sentinels. */
    void add(RedissonClient client) {
        all.add(key -> {
            InetSocketAddress master = client.getRedisNodes(RedisNodes.SENTINEL_MASTER_SLAVE)
                    .getMaster()
                    .getAddr();
            return new HostAndPort(master.getAddress().getHostAddress(), master.getPort());
        });
        LostNodes.nodes().forEach(node -> all.add(key -> SentinelTest.masterSaidBy(node)));
    }

    void add(RedisClusterClient client) {
        addCluster(key -> {
            RedisURI owner = client.getPartitions()
                    .getMasterBySlot(JedisClusterCRC16.getSlot(key))
                    .getUri();
            return new HostAndPort(owner.getHost(), owner.getPort());
        });
    }

    void add(redis.clients.jedis.RedisClusterClient client) {
        addCluster(key -> HostAndPort.from(JedisClusterTest.ownerOf(client, JedisClusterCRC16.getSlot(key))));
    }

    private void addCluster(Function<String, HostAndPort> client) {
        all.add(client);
        LostNodes.nodes().forEach(node -> all.add(key -> LostNodes.ownerSaidBy(node, key)));
    }
}
