package io.murmur.quorum.write;

import io.murmur.model.Cell;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.BlindWrite;

/** The phases of a {@link ClearCall}. Each is one {@link PendingWrite} for each range tombstone's key. */
enum ClearPhase {
    /** Pauses the replicas and checks the version. Stores nothing. */
    PREPARE,
    WRITE;

    BlindWrite content() {
        return BlindWrite.of(this == PREPARE ? new Cell.Tombstone(Version.ZERO) : RangeTombstone.cell(Version.ZERO));
    }

    /** Returns whether a write belongs to this phase of a clear. */
    boolean includes(WriteCall call) {
        return RangeTombstone.isKey(call.key()) && call.content().isDeletion() == (this == PREPARE);
    }
}
