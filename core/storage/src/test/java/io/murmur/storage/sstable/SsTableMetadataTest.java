package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the SSTable metadata file and its Bloom filter. */
class SsTableMetadataTest {

    private static final String VERSION_3 =
            "TXVybUZhYzNYM5PUAAAAAAAAABQAAAAAAAA//wAAAAAAAAAHAAAAZAAAAAAAEAAAAAAAKgAAAAAAAAAA"
                    + "f/////////8AAAAAAAAACAAAAAAAAAAAAQcAAAADz0Z1V/xihA76M9NOExHGsWQb1Z+NvsaN";
    private static final String VERSION_5 =
            "TXVybUZhYzWVJsC2AAAAAAAAABQAAAAAAAA//wAAAAAAAAAHAAAAZAAAAAAAEAAAAAAAKgAAAAAAAAAA"
                    + "f/////////8AAAAAAAAACAAAAAAAAAAA5lElU6tiyuQcPQ7D9aTEYlPYDhA7gCw//g+BHMLc8oA=";

    /** The file has 20 keys. A change to the hash or the filter layout would hide them. */
    @Test
    void readsStoredFileOfCurrentFormat(@TempDir Path folder) throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            Files.write(folder.resolve("facts"), Base64.getDecoder().decode(VERSION_5));

            SsTableMetadata read = SsTableMetadata.read(disk, "facts");

            assertThat(read.stats().entries()).isEqualTo(20);
            assertThat(countMatches(read.filter(), "default", 0, 20)).isEqualTo(20);
            assertThat(countMatches(read.filter(), "default", 20, 1020)).isLessThan(50);
        }
    }

    @Test
    void rejectsFileOfAnotherFormatVersion(@TempDir Path folder) throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            Files.write(folder.resolve("facts"), Base64.getDecoder().decode(VERSION_3));

            assertThatThrownBy(() -> SsTableMetadata.read(disk, "facts"))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("facts has format version 3", "use the build that wrote it");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1_000, 200_000})
    void filterMatchesAllKeysWithUnderOnePercentFalsePositives(int keys) {
        BlockedBloomFilter filter = BlockedBloomFilter.forKeys(keys);
        IntStream.range(0, keys).forEach(number -> filter.add(KeyHash.of(key("default", number))));

        assertThat(countMatches(filter, "default", 0, keys)).isEqualTo(keys);
        assertThat(countMatches(filter, "default", keys, keys + 100_000)).isLessThan(1_000);
        assertThat(countMatches(filter, "another", 0, 100_000)).isLessThan(1_000);
    }

    private static Key key(String cache, int number) {
        return Key.of(cache, "key-" + number);
    }

    private static long countMatches(BlockedBloomFilter filter, String cache, int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(number -> key(cache, number))
                .filter(key -> filter.mightContain(KeyHash.of(key)))
                .count();
    }
}
