package io.murmur.spi.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import org.junit.jupiter.api.Test;

class KeySnapshotTest {

    private static final Version WRITE = new Version(1, new NodeId(1, 1));
    private static final Cell EXPIRING = new Cell.Live(WRITE, 2000, TypedValue.string(new byte[] {1}));

    @Test
    void expiryIsAChangeOnlyIfItFollowsTheSnapshot() {
        Cell expired = Cell.valueOrTombstone(EXPIRING, 2000);

        assertThat(KeySnapshot.of(EXPIRING, 1000).matches(expired)).isFalse();
        assertThat(KeySnapshot.of(expired, 2000).matches(new Cell.Tombstone(WRITE.later(3000), WRITE)))
                .isTrue();
    }

    @Test
    void evictionInvalidatesAbsentKeySnapshotOnlyIfNewer() {
        KeySnapshot absent = KeySnapshot.of(new Cell.Tombstone(WRITE), 1000);

        assertThat(absent.matches(new Cell.Tombstone(Version.before(900)))).isTrue();
        assertThat(absent.matches(new Cell.Tombstone(Version.before(1100)))).isFalse();
        assertThat(KeySnapshot.of(EXPIRING, 1000).matches(new Cell.Tombstone(Version.before(900))))
                .isFalse();
    }

    @Test
    void snapshotStillMatchesAfterTombstonePurge() {
        assertThat(KeySnapshot.of(new Cell.Tombstone(WRITE), 1000).matches(Cell.valueOrTombstone(null, 2000)))
                .isTrue();
    }
}
