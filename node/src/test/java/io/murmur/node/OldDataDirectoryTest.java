package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts a node on the data directory of a cluster version that is no longer supported. */
class OldDataDirectoryTest {

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void rejectsDirectoryWithoutChangingIt(int version, @TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a")) {
            Path data = folder.resolve("a");
            cluster.setStoredVersion("a", version);
            Map<Path, Integer> before = hashFiles(data);

            assertThatThrownBy(() -> cluster.start("a"))
                    .hasMessageContainingAll("cluster version " + version, "older", "use a release that supports");
            assertThat(hashFiles(data)).isEqualTo(before);
        }
    }

    private static Map<Path, Integer> hashFiles(Path folder) throws IOException {
        Map<Path, Integer> hashes = new HashMap<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }
}
