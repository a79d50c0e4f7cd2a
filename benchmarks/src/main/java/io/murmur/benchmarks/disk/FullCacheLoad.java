package io.murmur.benchmarks.disk;

import com.google.common.collect.Streams;
import com.google.common.io.Files;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisBenchmark;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import redis.clients.jedis.Jedis;

/** Measures the disk space of a node whose cache is full and keeps receiving writes. */
final class FullCacheLoad {

    private static final long CACHE_BYTES = 64 << 20;
    private static final int CONNECTIONS = 64;
    private static final int KEYS = 100_000;
    private static final int VALUE_BYTES = 1_000;
    private static final int WRITES_PER_SAMPLE = 10_000;
    private static final int SAMPLES = 60;

    private FullCacheLoad() {}

    /** Writes about 1.2 GB to an empty server, and returns the mean size of a node's folder during the second half. */
    static long meanDiskBytes(int port, Path folder) throws IOException {
        try (Jedis redis = ClusterOptions.connectRedis(port)) {
            redis.configSet("maxmemory", String.valueOf(CACHE_BYTES), "maxmemory-policy", "allkeys-lru");
        }
        String value = "x".repeat(VALUE_BYTES);
        RedisBenchmark.set(port, CONNECTIONS, KEYS, SAMPLES * WRITES_PER_SAMPLE, value);
        long sum = 0;
        for (int sample = 0; sample < SAMPLES; sample++) {
            RedisBenchmark.set(port, CONNECTIONS, KEYS, WRITES_PER_SAMPLE, value);
            // Unlike java.nio.file.Files.walk, this tolerates files that the node deletes meanwhile.
            sum += Streams.stream(Files.fileTraverser().breadthFirst(folder.toFile()))
                    .mapToLong(File::length)
                    .sum();
        }
        return sum / SAMPLES;
    }
}
