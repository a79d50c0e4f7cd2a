package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.MurmurTarget;
import io.murmur.benchmarks.driver.DriverProcess;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import java.time.Duration;

/** The Murmur client process. Arguments: a consistency level, followed by the node addresses. */
final class MurmurDriver {

    private MurmurDriver() {}

    public static void main(String[] arguments) {
        DriverProcess.serve(arguments, words -> {
            MurmurClient.Builder builder =
                    MurmurClient.builder().clientName("bench").requestTimeout(Duration.ofSeconds(10));
            words.subList(1, words.size()).forEach(builder::seed);
            RequestOptions options = RequestOptions.defaults().consistency(ConsistencyLevel.parse(words.get(0)));
            return new MurmurTarget(builder.build(), options, options);
        });
    }
}
