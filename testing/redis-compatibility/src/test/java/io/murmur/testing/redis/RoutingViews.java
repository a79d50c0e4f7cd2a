package io.murmur.testing.redis;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.murmur.fixtures.Await;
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

/** Compares the routing tables of clients and nodes, to find the node that serves a key. */
final class RoutingViews {

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

    private final List<Function<String, HostAndPort>> all = new ArrayList<>();

    /** Waits until all clients and nodes route the key to the same node, and returns that node. */
    HostAndPort awaitAgreedNode(String key) {
        Set<HostAndPort> nodes = new HashSet<>();
        Await.until("all routes agree for " + key, WAIT_TIMEOUT, () -> {
            nodes.clear();
            all.forEach(view -> nodes.add(view.apply(key)));
            return nodes.size() == 1;
        });
        return nodes.iterator().next();
    }

    /** Adds a Sentinel client. */
    void add(RedissonClient client) {
        all.add(key -> {
            InetSocketAddress master = client.getRedisNodes(RedisNodes.SENTINEL_MASTER_SLAVE)
                    .getMaster()
                    .getAddr();
            return new HostAndPort(master.getAddress().getHostAddress(), master.getPort());
        });
        FaultInjectingCluster.sentinels().forEach(node -> all.add(key -> SentinelTest.masterReportedBy(node)));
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
        FaultInjectingCluster.clusterNodes()
                .forEach(node -> all.add(key -> FaultInjectingCluster.ownerReportedBy(node, key)));
    }
}
