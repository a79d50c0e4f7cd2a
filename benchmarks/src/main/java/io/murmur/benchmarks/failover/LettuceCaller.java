package io.murmur.benchmarks.failover;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.DefaultAddressResolverGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lettuce's cluster client. */
final class LettuceCaller implements Caller {

    private final ClientResources resources;
    private final RedisClusterClient client;
    private final RedisAdvancedClusterCommands<String, String> redis;

    /** @param nodes names with the ports for Redis clients */
    LettuceCaller(List<String> nodes) {
        // Otherwise it asks the machine's name servers itself, which know nothing of Names.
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
