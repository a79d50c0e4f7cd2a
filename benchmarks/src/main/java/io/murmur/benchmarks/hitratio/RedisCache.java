package io.murmur.benchmarks.hitratio;

import io.murmur.benchmarks.common.RedisProcesses;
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

    /** Calls at once where order does not matter: few, because their bytes count against the bound while they wait. */
    private static final int PIPELINE = 16;

    private final RedisProcesses server;
    private final Jedis redis;
    private final long emptyBytes;

    private RedisCache(Requests requests, Path folder, int port) throws IOException, InterruptedException {
        this.server = RedisProcesses.one(folder, port, RedisProcesses.Appending.NO);
        this.redis = new Jedis("127.0.0.1", port);
        redis.configSet("maxmemory-policy", "allkeys-lfu");
        // A connection that has been used holds buffers, which count.
        fill(requests.distinct());
        redis.flushAll();
        this.emptyBytes = usedBytes();
    }

    /** Searches for the {@code maxmemory} at which Redis holds {@code payloadBytes} of keys and values. */
    static Replay replayHolding(long payloadBytes, Requests requests, Path folder, int port)
            throws IOException, InterruptedException {
        Replay estimate;
        try (RedisCache redis = new RedisCache(requests, folder, port)) {
            // Filling is much faster than replaying, and gives a good first estimate.
            estimate = Bound.search(payloadBytes, 2 * payloadBytes, Replay::heldBytes, bound -> {
                redis.restart(bound);
                redis.fill(requests.distinct());
                return new Replay(0, bound, redis.heldBytes());
            });
        }
        return Bound.search(payloadBytes, estimate.bound(), Replay::heldBytes, bound -> {
            try (RedisCache redis = new RedisCache(requests, folder, port)) {
                redis.restart(bound);
                int hits = 0;
                for (int id : requests.ids()) {
                    hits += redis.request(id) ? 1 : 0;
                }
                return new Replay(hits, bound, redis.heldBytes());
            }
        });
    }

    /** What Redis counts against its bound. */
    private long usedBytes() {
        Matcher used = USED.matcher(redis.info("memory"));
        if (!used.find()) {
            throw new IllegalStateException("Redis does not tell used_memory");
        }
        return Long.parseLong(used.group(1));
    }

    /** Forgets everything; from now on as much memory as this beyond that of an empty server. */
    private void restart(long bytesBeyondEmpty) {
        redis.flushAll();
        redis.configSet("maxmemory", String.valueOf(emptyBytes + bytesBeyondEmpty));
    }

    /** Puts each of these, without getting any. */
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
            // With the least bounds its own buffers leave no room at times: the application goes on without.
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
