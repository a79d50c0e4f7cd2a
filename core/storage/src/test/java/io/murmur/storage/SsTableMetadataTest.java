package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The file beside a table, and its Bloom filter. */
class SsTableMetadataTest {

    private static final String WITH_GUAVA_FILTER =
            "TXVybUZhYzNYM5PUAAAAAAAAABQAAAAAAAA//wAAAAAAAAAHAAAAZAAAAAAAEAAAAAAAKgAAAAAAAAAA"
                    + "f/////////8AAAAAAAAACAAAAAAAAAAAAQcAAAADz0Z1V/xihA76M9NOExHGsWQb1Z+NvsaN";
    private static final String WITH_BLOCKED_FILTER =
            "TXVybUZhYzSVJsC2AAAAAAAAABQAAAAAAAA//wAAAAAAAAAHAAAAZAAAAAAAEAAAAAAAKgAAAAAAAAAA"
                    + "f/////////8AAAAAAAAACAAAAAAAAAAA5lElU6tiyuQcPQ7D9aTEYlPYDhA7gCw//g+BHMLc8oA=";

    /** Files of 20 keys, as nodes and backups have them. A filter that were read in another way would hide their keys. */
    @ParameterizedTest
    @ValueSource(strings = {WITH_GUAVA_FILTER, WITH_BLOCKED_FILTER})
    void aFileOfAnEarlierBuildHasItsKeys(String file, @TempDir Path folder) throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            Files.write(folder.resolve("facts"), Base64.getDecoder().decode(file));

            SsTableMetadata read = SsTableMetadata.read(disk, "facts");

            assertThat(read.facts().entries()).isEqualTo(20);
            assertThat(mayHold(read.filter(), "default", 0, 20)).isEqualTo(20);
            assertThat(mayHold(read.filter(), "default", 20, 1020)).isLessThan(50);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1_000, 200_000})
    void aFilterHasAllItsKeysAndLessThanOneOtherInAHundred(int keys) {
        BlockedBloomFilter filter = BlockedBloomFilter.forKeys(keys);
        IntStream.range(0, keys).forEach(number -> filter.add(key("default", number)));

        assertThat(mayHold(filter, "default", 0, keys)).isEqualTo(keys);
        assertThat(mayHold(filter, "default", keys, keys + 100_000)).isLessThan(1_000);
        assertThat(mayHold(filter, "another", 0, 100_000)).isLessThan(1_000);
    }

    private static Key key(String cache, int number) {
        return Key.of(cache, "key-" + number);
    }

    private static long mayHold(KeyFilter filter, String cache, int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(number -> key(cache, number))
                .filter(key -> filter.mayHold(key, KeyHash.of(key)))
                .count();
    }
}
