package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.reporting;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.Uptime;
import io.murmur.protocol.Message;
import io.murmur.spi.CellObserver;
import io.murmur.spi.atomic.SnapshotRead;
import org.jspecify.annotations.Nullable;

/** Mutants of multi-key reads. */
final class SnapshotReadMutants {

    /** A multi-key read always returns the results of its first round. */
    static final Mutant TRUST_FIRST_ROUND = new Mutant(Scenario.TRANSACTIONS, new Mutation() {
        @Override
        SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
            return SnapshotRead.Next.RETURN;
        }
    });

    /** A multi-key read returns the results of its second round although they differ from the first. */
    static final Mutant TRUST_SECOND_ROUND =
            new Mutant("SnapshotReadTest#usesTransactionIfKeysChangeInBothRounds", new Mutation() {
                @Override
                SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
                    SnapshotRead.Next next = read.endRound(epoch);
                    return next == SnapshotRead.Next.USE_TRANSACTION ? SnapshotRead.Next.RETURN : next;
                }
            });

    /** A multi-key read ignores that one of its values has expired while it read the others. */
    static final Mutant IGNORE_EXPIRY_DURING_READ = new Mutant("SnapshotReadTest#keysExpireTogether", new Mutation() {
        @Override
        long mutateSnapshotMillis(long wallMillis) {
            return Cell.NEVER;
        }
    });

    /** A multi-key read relies on the replicas of a ring that is newer than the read. */
    static final Mutant IGNORE_RING_CHANGE_DURING_READ =
            new Mutant("SnapshotReadTest#readsAgainAfterRingChange", new Mutation() {
                @Override
                SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
                    return read.endRound(startEpoch);
                }
            });

    /** A replica does not record when its keys change. */
    static final Mutant OMIT_CHANGE_TIMES = new Mutant("SnapshotReadTest#oldCellOfOneReplicaIsNoProof", new Mutation() {
        @Override
        CellObserver mutateLastChangeObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> {});
        }
    });

    /** A replica does not record when its keys are cleared. */
    static final Mutant OMIT_CLEAR_TIMES = new Mutant("SnapshotReadTest#clearCountsAsChange", new Mutation() {
        @Override
        CellObserver mutateLastChangeObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable CellView previous, Cell current) {
                    observer.changed(key, previous, current);
                }

                @Override
                public void changed(int firstSlot, int lastSlot) {}

                @Override
                public void overwritten(Key key, Cell written, boolean isVisible) {
                    observer.overwritten(key, written, isVisible);
                }
            };
        }
    });

    /** A node keeps its process id after a restart, so that the uptimes of different processes are compared. */
    static final Mutant REUSE_PROCESS_ID = new Mutant(
            "SnapshotReadTest#restartDoesNotMakeCellsLookOld", onSent(Message.class, message -> switch (message) {
                case ClockMessage.Probe it ->
                    new ClockMessage.Probe(
                            it.id(), it.hasChanged(), new Uptime(0, it.uptime().nanos()));
                case PeerReply.ReadReply it ->
                    new PeerReply.ReadReply(
                            it.id(), it.epoch(), it.cell(), it.settledState(), withoutId(it.changeTime()));
                case PeerReply.DigestReply it ->
                    new PeerReply.DigestReply(
                            it.id(), it.epoch(), it.digest(), it.settledState(), withoutId(it.changeTime()), it.term());
                default -> message;
            }));

    private SnapshotReadMutants() {}

    private static @Nullable ChangeTime withoutId(@Nullable ChangeTime times) {
        return times == null ? null : new ChangeTime(new Uptime(0, times.now().nanos()), times.changedNanos());
    }
}
