package io.murmur.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a node requests a garbage collection to unmap deleted files. */
class MappedFileReleaserTest {

    @Test
    void collectsOnceAfterDeletions() {
        AtomicLong deleted = new AtomicLong();
        AtomicLong collections = new AtomicLong();
        MappedFileReleaser releaser = new MappedFileReleaser(deleted::get, collections::incrementAndGet);
        releaser.release();
        assertThat(collections).hasValue(0);

        deleted.set(3);
        releaser.release();
        releaser.release();
        assertThat(collections).hasValue(1);
    }

    @ParameterizedTest
    @CsvSource({"G1 Old Generation,true", "ZGC Major Cycles,true", "MarkSweepCompact,false", "PS MarkSweep,false"})
    void neverPausesTheNode(String collector, boolean isConcurrent) {
        assertThat(MappedFileReleaser.collectsConcurrently(List.of(MappedFileReleaser.JVM_OPTION), List.of(collector)))
                .isEqualTo(isConcurrent);
        assertThat(MappedFileReleaser.collectsConcurrently(List.of(), List.of(collector)))
                .isFalse();
    }
}
