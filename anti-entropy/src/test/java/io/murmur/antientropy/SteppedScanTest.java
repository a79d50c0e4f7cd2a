package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SteppedScanTest {

    private static final int PAGES = 2000;
    private static final String SYSTEM_CACHE = SystemCache.of("cache");

    private final SyncWorld sync = new SyncWorld(1, Rings.THREE);

    @Test
    void seeksPastUnwantedSystemCacheWithoutMissingOtherKeys() {
        int slot = Key.of("cache", "{a}").slot();
        List<Key> others =
                List.of(Key.of("cache", "{a}"), RangeTombstone.key(SYSTEM_CACHE, slot, slot), Key.of("cache-2", "a"));
        others.forEach(key -> sync.write(Rings.A, key, SyncWorld.live(1, 0)));
        for (int i = 0; i < PAGES; i++) {
            sync.write(Rings.A, Key.of(SYSTEM_CACHE, "{a}" + i), SyncWorld.live(2, 1));
        }
        sync.awaitWrites();

        assertThat(scanFor("cache")).containsSubsequence(others).hasSizeLessThan(20);
        assertThat(scanFor(SYSTEM_CACHE)).hasSize(PAGES + others.size());
    }

    private List<Key> scanFor(String cache) {
        List<Key> visited = new ArrayList<>();
        List<SteppedScan.Result> results = new ArrayList<>();
        SteppedScan scan = new SteppedScan(sync.storage(Rings.A)::scan, Runnable::run);
        scan.runFor(
                cache,
                KeyKind.ENTRY,
                scan.pagesOf(0, Slots.COUNT - 1),
                null,
                () -> true,
                entry -> visited.add(entry.key()),
                results::add);
        sync.await(() -> !results.isEmpty(), Duration.ofMinutes(1));
        return visited;
    }
}
