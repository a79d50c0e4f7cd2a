package io.murmur.storage.log;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.InvariantError;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import org.junit.jupiter.api.Test;

class LogBatchTest {

    private final LogBatch batch = new LogBatch(0);

    private void add(Durability durability) {
        Cell cell = new Cell.Tombstone(new Version(7, new NodeId(1, 2)));
        batch.add(Key.of("default", "key"), cell, true, durability, it -> {});
    }

    @Test
    void onlyIntervalWritesMayBeAcknowledgedWithoutFsync() {
        add(Durability.INTERVAL);
        batch.storedIn(3, false);
        batch.checkStored(3);

        add(Durability.FSYNC);
        assertThatThrownBy(() -> batch.checkStored(3))
                .isInstanceOf(InvariantError.class)
                .hasMessageContaining("before its fsync");
    }

    @Test
    void reusedBatchNeedsItsOwnFsync() {
        batch.storedIn(3, true);
        batch.completeAndReset();
        batch.promise(1, outcome -> {});

        assertThatThrownBy(() -> batch.checkStored(3)).hasMessageContaining("before its fsync");
    }

    @Test
    void olderSegmentFailsCheck() {
        add(Durability.FSYNC);
        batch.storedIn(2, true);

        assertThatThrownBy(() -> batch.checkStored(3)).hasMessageContaining("went back from segment 3 to 2");
    }
}
