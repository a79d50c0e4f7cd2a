package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandArgs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** A load of 50 threads on one Lettuce connection, which read random keys and write a tenth of the time. */
record SharedConnection(int keys, Supplier<String> values, boolean isBySlot) {
    private static final int THREADS = 50;

    Sample measure(Server server, Duration time) throws IOException, InterruptedException {
        try (RedisClient client = RedisClient.create(RedisURI.create("127.0.0.1", server.port()))) {
            RedisCommands<String, String> redis = client.connect().sync();
            if (isBySlot) {
                redis.dispatch(
                        () -> "MURMUR".getBytes(StandardCharsets.US_ASCII),
                        new StatusOutput<>(StringCodec.UTF8),
                        new CommandArgs<>(StringCodec.UTF8).add("ORDER").add("SLOT"));
            }
            return Threads.measure(
                    server,
                    THREADS,
                    time,
                    (thread, repeat) -> repeat.accept(() -> {
                        ThreadLocalRandom random = ThreadLocalRandom.current();
                        String key = RedisLoads.key(RedisLoads.STRING, random.nextInt(keys));
                        Verify.verifyNotNull(random.nextInt(10) == 0 ? redis.set(key, values.get()) : redis.get(key));
                        return 1;
                    }));
        }
    }
}
