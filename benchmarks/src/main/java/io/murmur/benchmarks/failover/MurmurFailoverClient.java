package io.murmur.benchmarks.failover;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Adapts Murmur's Java client. */
final class MurmurFailoverClient implements FailoverClient {

    private final MurmurClient client;
    private final Cache<String, String> cache;

    MurmurFailoverClient(List<String> nodes) {
        MurmurClient.Builder builder = MurmurClient.builder();
        nodes.forEach(builder::seed);
        client = builder.build();
        cache = client.cache("default", Codec.string(), Codec.string());
    }

    @Override
    public @Nullable String get(String key) {
        return cache.get(key).orElse(null);
    }

    @Override
    public void put(String key, String value) {
        cache.put(key, value);
    }

    @Override
    public boolean putIfAbsent(String key, String value) {
        return cache.putIfAbsent(key, value).applied();
    }

    @Override
    public long increment(String key) {
        return cache.increment(key, 1);
    }

    @Override
    public void close() {
        client.close();
    }
}
