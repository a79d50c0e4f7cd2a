package io.murmur.benchmarks.failover;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.DefaultAddressResolverGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Adapts the Lettuce cluster client. */
final class LettuceFailoverClient implements FailoverClient {

    private final ClientResources resources;
    private final RedisClusterClient client;
    private final RedisAdvancedClusterCommands<String, String> redis;

    LettuceFailoverClient(List<String> nodes) {
        // Uses the JVM's resolver. By default Lettuce queries DNS directly, which does not know the nodes' names.
        resources = ClientResources.builder()
                .addressResolverGroup(DefaultAddressResolverGroup.INSTANCE)
                .build();
        client = RedisClusterClient.create(
                resources,
                nodes.stream().map(node -> RedisURI.create("redis://" + node)).toList());
        redis = client.connect().sync();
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
        return redis.set(key, value, SetArgs.Builder.nx()) != null;
    }

    @Override
    public long increment(String key) {
        return redis.incr(key);
    }

    @Override
    public void close() {
        client.shutdown();
        resources.shutdown();
    }
}
