package io.murmur.benchmarks.failover;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.params.SetParams;

/** Adapts the Jedis cluster client ({@code JedisCluster} in older versions). */
final class JedisFailoverClient implements FailoverClient {

    private final RedisClusterClient redis;

    JedisFailoverClient(List<String> nodes) {
        redis = RedisClusterClient.create(nodes.stream().map(HostAndPort::from).collect(Collectors.toSet()));
    }

    @Override
    public @Nullable String get(String key) {
        return redis.get(key);
    }

    @Override
    public void put(String key, String value) {
        redis.set(key, value);
    }

    @Override
    public boolean putIfAbsent(String key, String value) {
        return redis.set(key, value, SetParams.setParams().nx()) != null;
    }

    @Override
    public long increment(String key) {
        return redis.incr(key);
    }

    @Override
    public void close() {
        redis.close();
    }
}
