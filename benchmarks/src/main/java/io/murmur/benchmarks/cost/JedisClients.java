package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.ClusterOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.ToIntFunction;
import redis.clients.jedis.Jedis;

/** A number of Jedis connections, each with its own thread, that are spread over some ports of a server. */
record JedisClients(Server server, int connections, List<Integer> ports) {

    /**
     * Repeats an operation on each connection, at least once. All connections stop at the same time, so that they
     * compete until the end.
     *
     * @param operation returns the number of calls that it completed
     */
    Sample repeat(Duration time, ToIntFunction<Jedis> operation) throws IOException, InterruptedException {
        return Threads.measure(server, connections, time, (thread, repeat) -> {
            try (Jedis redis = ClusterOptions.connectRedis(ports.get(thread % ports.size()))) {
                repeat.accept(() -> operation.applyAsInt(redis));
            }
        });
    }
}
