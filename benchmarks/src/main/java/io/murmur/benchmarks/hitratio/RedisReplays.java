package io.murmur.benchmarks.hits;

import java.io.IOException;
import java.nio.file.Path;

/** Replays of a trace against a Redis that is started for each of them. */
record RedisReplays(Requests requests, Path folder, int port, String policy) {

    /** Returns the replay in which Redis has held so many bytes of keys and values, or has come nearest to that. */
    Replay ofPayload(long budget) throws IOException, InterruptedException {
        long first;
        try (RedisCache redis = new RedisCache(requests, folder, port, policy)) {
            // How much memory so many bytes of records take hardly depends on which they are: filling is quick.
            first = Bound.search(budget, 2 * budget, Replay::heldBytes, bound -> {
                        redis.restart(bound);
                        redis.fill(requests.distinct());
                        return new Replay(0, bound, redis.heldBytes(), 0);
                    })
                    .bound();
        }
        return Bound.search(budget, first, Replay::heldBytes, this::ofMemory);
    }

    /** Returns a replay with so many bytes of memory beyond those of an empty server. */
    Replay ofMemory(long bound) throws IOException, InterruptedException {
        try (RedisCache redis = new RedisCache(requests, folder, port, policy)) {
            redis.restart(bound);
            int hits = redis.replay(requests.ids());
            return new Replay(hits, bound, redis.heldBytes(), redis.refused());
        }
    }
}
