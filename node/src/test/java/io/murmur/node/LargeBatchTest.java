package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends batches with more keys than the nodes admit at one time. */
@Tag("soak")
class LargeBatchTest {
    @Test
    void noKeyOfALargeBatchFails(@TempDir Path folder) throws Exception {
        Map<String, String> entries =
                IntStream.range(0, 200_000).boxed().collect(Collectors.toMap(i -> "key " + i, i -> "value " + i));
        RequestOptions options = RequestOptions.defaults().timeout(Duration.ofMinutes(2));
        try (TestCluster cluster = TestCluster.started(folder, Map.of(), "a", "b", "c");
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);

            assertThat(cache.putAll(entries, options).failed().size()).isZero();
            assertThat(cache.getAll(entries.keySet(), options).succeeded().equals(entries))
                    .isTrue();
            assertThat(cache.deleteAll(entries.keySet(), options).failed().size())
                    .isZero();
        }
    }
}
