package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.MurmurTarget;
import io.murmur.benchmarks.driver.DriverProcess;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import java.time.Duration;

/** The Murmur client process. Arguments: a consistency level, followed by the node addresses. */
final class MurmurDriver {

    private MurmurDriver() {}

    public static void main(String[] arguments) {
        DriverProcess.serve(arguments, words -> {
            MurmurClient.Builder builder =
                    MurmurClient.builder().clientName("bench").callTimeout(Duration.ofSeconds(10));
            words.subList(1, words.size()).forEach(builder::seed);
            CallOptions options = CallOptions.at(ConsistencyLevel.parse(words.get(0)));
            return new MurmurTarget(builder.build(), options, options);
        });
    }
}
