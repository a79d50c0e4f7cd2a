package io.murmur.benchmarks.cost;

import com.google.common.collect.Streams;
import com.google.common.io.Files;
import io.murmur.benchmarks.common.ClusterOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import redis.clients.jedis.Jedis;

/** Measures the disk space of a node whose cache is full and keeps receiving writes. Needs at least 70,000 keys. */
final class FullCacheLoad {

    private static final long CACHE_BYTES = 64 << 20;
    private static final int VALUE_BYTES = 1_000;
    private static final int WRITES_PER_SAMPLE = 10_000;
    private static final int SAMPLES = 60;

    private FullCacheLoad() {}

    /** Writes about 1.2 GB to an empty server, and returns the mean size of a node's folder during the second half. */
    static long meanDiskBytes(LoadGenerator generator, Path folder) throws IOException, InterruptedException {
        try (Jedis redis = ClusterOptions.connectRedis(generator.server().port())) {
            redis.configSet("maxmemory", String.valueOf(CACHE_BYTES), "maxmemory-policy", "allkeys-lru");
        }
        String[] set = {"SET", "key:" + RedisLoads.RANDOM, "x".repeat(VALUE_BYTES)};
        generator.random((long) SAMPLES * WRITES_PER_SAMPLE, 1, set);
        long sum = 0;
        for (int sample = 0; sample < SAMPLES; sample++) {
            generator.random(WRITES_PER_SAMPLE, 1, set);
            // Unlike java.nio.file.Files.walk, this tolerates files that the node deletes meanwhile.
            sum += Streams.stream(Files.fileTraverser().breadthFirst(folder.toFile()))
                    .mapToLong(File::length)
                    .sum();
        }
        return sum / SAMPLES;
    }
}
