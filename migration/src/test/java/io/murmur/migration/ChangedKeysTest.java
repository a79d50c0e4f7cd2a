package io.murmur.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.data.DatabaseKey;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangedKeysTest {
    @Test
    void returnsKeysFromMemoryAndFromItsFileOnce(@TempDir Path folder) throws Exception {
        List<DatabaseKey> keys = IntStream.range(0, 2_345)
                .mapToObj(i -> new DatabaseKey(i % 3, ("key" + i).getBytes(UTF_8)))
                .toList();
        List<DatabaseKey> taken = new ArrayList<>();
        try (ChangedKeys changed = new ChangedKeys(folder, 100)) {
            keys.forEach(changed::add);

            assertThat(changed.take(batch -> batch.forEach(changed::add))).isEqualTo(keys.size());
            changed.take(taken::addAll);
            assertThat(changed.take(taken::addAll)).isZero();
        }
        assertThat(taken).isEqualTo(keys);
    }

    @Test
    void reportsKeysThatItCouldNotStore(@TempDir Path folder) throws Exception {
        try (ChangedKeys changed = new ChangedKeys(folder.resolve("missing"), 0)) {
            changed.add(MemorySide.key("key"));

            assertThatThrownBy(() -> changed.take(keys -> {})).hasMessageContaining("cannot record");
        }
    }
}
