package io.murmur.node.loops;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.transport.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class MovingShardsTest {
    private static final int KEYS = 20;

    @Test
    void pipelinesStayInOrderWhileAllShardsChangeThreads(@TempDir Path folder) throws Exception {
        Map<String, String> settings = Map.of("shards", "4", "min-shard-threads", "3");
        try (Mover mover = new Mover(Transport.loops(3, "carrier"));
                TestCluster cluster = TestCluster.started(folder, settings, "a", "b", "c");
                RespClient writer = new RespClient(cluster.node("a").respPort());
                RespClient reader = new RespClient(cluster.node("b").respPort())) {
            for (String name : List.of("a", "b", "c")) {
                Node node = cluster.node(name);
                mover.start(
                        node.server().channels().iterator().next().eventLoop().parent());
            }

            for (long round = 1; round <= 20 || mover.moves() < 2_000; round++) {
                List<List<String>> commands = new ArrayList<>();
                List<@Nullable Object> expected = new ArrayList<>();
                for (int key = 0; key < KEYS; key++) {
                    commands.addAll(List.of(List.of("INCR", "k" + key), List.of("INCRBY", "k" + key, "9")));
                    expected.addAll(List.of(10 * round - 9, 10 * round));
                }
                assertThat(writer.pipeline(commands)).isEqualTo(expected);
                assertThat(reader.run("GET k" + round % KEYS)).isEqualTo("\"" + 10 * round + "\"");
            }
        }
    }
}
