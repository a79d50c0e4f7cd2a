package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class IdleFlushTest {

    @Test
    void flushesOnlyLargeMemtablesWhenIdle() throws IOException {
        SeededStore bench = new SeededStore(StoreSettings.of(1, slot -> 0));
        write(bench, "small", 100);
        advance(bench, 5);
        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isZero();

        write(bench, "large", (int) IdleFlush.MIN_BYTES);
        for (int i = 0; i < 5; i++) {
            advance(bench, 1);
            write(bench, "more-" + i, 100);
        }
        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isZero();

        advance(bench, 5);
        assertThat(bench.store.counters().memtableBytes()).isZero();
    }

    private static void write(SeededStore bench, String key, int bytes) {
        bench.write(
                Key.of("cache", key),
                new Cell.Live(new Version(1, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[bytes])));
    }

    private static void advance(SeededStore bench, int halfIntervals) {
        for (int i = 0; i < halfIntervals; i++) {
            bench.threads.advance(IdleFlush.IDLE_TIME.dividedBy(2));
            bench.threads.runUntilIdle();
        }
    }
}
