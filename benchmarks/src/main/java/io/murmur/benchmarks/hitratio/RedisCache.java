package io.murmur.benchmarks.hitratio;

import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.exceptions.JedisDataException;

/** Replays a trace as cache-aside against one Redis with {@code allkeys-lfu}. */
final class RedisCache implements AutoCloseable {

    private static final Pattern USED = Pattern.compile("used_memory:(\\d+)");

    /** Pipeline depth for filling. It is small because buffered commands count against {@code maxmemory}. */
    private static final int PIPELINE = 16;

    private final OriginalRedis server;
    private final Jedis redis;
    private final long emptyBytes;

    private RedisCache(Requests requests, Path folder) throws IOException {
        this.server = OriginalRedis.start(Path.of("redis-server"), folder);
        this.redis = new Jedis("127.0.0.1", server.port());
        redis.configSet("maxmemory-policy", "allkeys-lfu");
        // Allocates the connection's buffers first, so that the baseline includes them.
        fill(requests.distinct());
        redis.flushAll();
        this.emptyBytes = usedBytes();
    }

    /** Replays the trace with {@code maxmemory} tuned so that Redis holds about {@code payloadBytes} of data. */
    static Replay replayHolding(long payloadBytes, Requests requests, Path folder)
            throws IOException, InterruptedException {
        Replay estimate;
        try (RedisCache redis = new RedisCache(requests, folder)) {
            // Filling is much faster than replaying, and gives a good first estimate.
            estimate = SizeLimitSearch.search(payloadBytes, 2 * payloadBytes, Replay::heldBytes, bound -> {
                redis.reset(bound);
                redis.fill(requests.distinct());
                return new Replay(0, bound, redis.heldBytes());
            });
        }
        return SizeLimitSearch.search(payloadBytes, estimate.bound(), Replay::heldBytes, bound -> {
            try (RedisCache redis = new RedisCache(requests, folder)) {
                redis.reset(bound);
                int hits = 0;
                for (int id : requests.ids()) {
                    hits += redis.request(id) ? 1 : 0;
                }
                return new Replay(hits, bound, redis.heldBytes());
            }
        });
    }

    private long usedBytes() {
        Matcher used = USED.matcher(redis.info("memory"));
        if (!used.find()) {
            throw new IllegalStateException("Redis' INFO reply has no used_memory");
        }
        return Long.parseLong(used.group(1));
    }

    /** Deletes all keys, and sets {@code maxmemory} relative to the memory of an empty server. */
    private void reset(long bytesBeyondEmpty) {
        redis.flushAll();
        redis.configSet("maxmemory", String.valueOf(emptyBytes + bytesBeyondEmpty));
    }

    private void fill(int[] ids) {
        for (int first = 0; first < ids.length; first += PIPELINE) {
            Pipeline pipeline = redis.pipelined();
            for (int i = first; i < Math.min(ids.length, first + PIPELINE); i++) {
                pipeline.set(Requests.key(ids[i]), new byte[Requests.VALUE_BYTES]);
            }
            pipeline.sync();
        }
    }

    private boolean request(int id) {
        byte[] key = Requests.key(id);
        if (redis.get(key) != null) {
            return true;
        }
        try {
            redis.set(key, new byte[Requests.VALUE_BYTES]);
        } catch (JedisDataException e) {
            if (!String.valueOf(e.getMessage()).startsWith("OOM")) {
                throw e;
            }
            // With a very low limit, Redis' buffers can use all memory. The value then stays uncached.
        }
        return false;
    }

    private long heldBytes() {
        return redis.dbSize() * Requests.RECORD_BYTES;
    }

    @Override
    public void close() {
        redis.close();
        server.close();
    }
}
