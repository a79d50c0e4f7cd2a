package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Archives;
import io.murmur.fixtures.FileHashes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a node on the data directory of a cluster version that is no longer supported. */
class OldDataDirectoryTest {

    /** The archive is from one of three nodes, which was killed while it had hints, SSTables and unflushed writes. */
    @Test
    void rejectsDirectoryWithoutChangingIt(@TempDir Path folder) throws Exception {
        Path data = folder.resolve("a");
        Archives.unzip(getClass().getResourceAsStream("/old-data/version-6.zip"), data);
        Map<Path, Integer> before = FileHashes.of(data);

        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of())) {
            assertThatThrownBy(() -> cluster.start("a"))
                    .hasMessageContainingAll(
                            "the data directory has cluster version 6, which is older",
                            "use a release that supports version 6 to back up the cluster, and restore that backup");
        }
        assertThat(FileHashes.of(data)).isEqualTo(before);
    }
}
