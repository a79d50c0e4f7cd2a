package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.afterSending;
import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onDisk;
import static io.murmur.scenarios.Mutations.revivingWrites;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/** Mutants of anti-entropy, purging and hinted handoff. */
final class RepairMutants {

    /** Tombstones are purged by age alone, even if some replicas have not received them. */
    static final Mutant PURGE_BY_AGE_ALONE = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        void onStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {
            environment.timers().after(Duration.ofSeconds(2), () -> {
                long purgeBoundaryMillis = environment.clock().wallMillis() - purgeAfter.toMillis();
                purgeBoundaries.raise(0, Slots.COUNT - 1, purgeBoundaryMillis, () -> {});
                onStart(purgeBoundaries, purgeAfter, environment);
            });
        }

        @Override
        Storage mutateStorage(Storage storage, IntToLongFunction purgeBoundaries) {
            return DamageMutants.trustingOldCopies(storage);
        }
    });

    /** A replica acknowledges cells pushed by anti-entropy without storing them. */
    static final Mutant DROP_REPAIR_WRITES = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        @Nullable
        SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
            if (request instanceof SyncRequest.Push push) {
                environment.network().send(from, new SyncReply.PushAck(push.id(), push.epoch()));
                return null;
            }
            return request;
        }
    });

    /** Incremental repair takes a cell for repaired if its version is older than the last round, even if it arrived later. */
    static final Mutant IGNORE_LATE_CELLS =
            new Mutant("IncrementalRepairTest#mutantLeavesLateCellOnOneReplica", new Mutation() {
                @Override
                CellObserver mutateObserver(CellObserver observer) {
                    return new CellObserver() {
                        @Override
                        public void overwritten(Key key, Cell written, boolean isRead) {}

                        @Override
                        public void changed(int firstSlot, int lastSlot) {
                            observer.changed(firstSlot, lastSlot);
                        }
                    };
                }
            });

    /** No repair follows a ring change, so replicas rely on hints. */
    static final Mutant SKIP_REPAIR_AFTER_MOVE =
            new Mutant("RingChangeRepairTest#mutantLeavesWritesOnMajority", new Mutation() {
                @Override
                @Nullable
                SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
                    return request instanceof SyncRequest.Roots ? null : request;
                }
            });

    /** No repair runs during a ring change. */
    static final Mutant SKIP_REPAIR_DURING_MOVE = new Mutant(
            "RepairDuringMoveTest#returningReplicaIsRepaired",
            dropping((peer, message) -> message instanceof SyncRequest.Roots
                    && Objects.requireNonNull(peer.process().ring()).transition() != null));

    /** A repair among the current owners of a moving partition raises their purge boundary. */
    static final Mutant PURGE_DURING_MOVE = new Mutant(
            "RepairDuringMoveTest#nextOwnerReceivesDeletionsThatItMissedAfterCopying", afterSending((peer, message) -> {
                List<Integer> repaired = switch (message) {
                    case SyncRequest.Purge purge -> purge.partitions();
                    case SyncReply.Purged purged -> purged.partitions();
                    default -> List.of();
                };
                for (int partition : repaired) {
                    Ring ring = Objects.requireNonNull(peer.process().ring());
                    long boundaryMillis = peer.environment().clock().wallMillis()
                            - SimulationProfile.BRIEF.purgeAfter().toMillis();
                    ((MurmurProcess) peer.process())
                            .engine()
                            .store()
                            .purgeBoundaries(0)
                            .raise(ring.firstSlot(partition), ring.lastSlot(partition), boundaryMillis, () -> {});
                }
            }));

    /** A catch-up counts a copied cell as stored as soon as it has joined a batch. */
    static final Mutant REPORT_COPY_BEFORE_SSTABLE =
            new Mutant("BulkCatchUpTest#mutantLosesCopiedKeys", new Mutation() {
                @Override
                BulkWrites mutateBulkWrites(BulkWrites writes) {
                    return new BulkWrites() {
                        @Override
                        public void write(Key key, Cell cell, Listener listener) {
                            writes.write(key, cell, (written, stored, outcome) -> {});
                            listener.onWritten(key, cell, new Storage.WriteOutcome.Stored(cell));
                        }

                        @Override
                        public void whenReady(Runnable task) {
                            writes.whenReady(task);
                        }

                        @Override
                        public void flush() {}

                        @Override
                        public void afterWrites(int firstSlot, int lastSlot, Runnable task) {
                            task.run();
                        }
                    };
                }
            });

    /** A hint is acknowledged without an fsync. */
    static final Mutant SKIP_HINT_FSYNC = new Mutant(Scenario.HINTS, onDisk(disk -> new UnsyncedDisk(disk, "hints/")));

    /** A hint is deleted as soon as it is sent, without waiting for the acknowledgement. */
    static final Mutant DROP_UNACKNOWLEDGED_HINT = new Mutant(Scenario.HINTS, afterSending((peer, message) -> {
        if (message instanceof PeerRequest.Write write
                && isOld(write.cell(), peer.environment().clock())) {
            peer.forgeReply(new PeerReply.WriteReply(write.id(), write.epoch(), null));
        }
    }));

    /** Hints are delivered past the hint window, and replicas accept cells older than their purge boundary. */
    static final Mutant ACCEPT_EXPIRED_HINT = new Mutant("OldHintTest#mutantResurrectsDeletedValue", new Mutation() {
        @Override
        Duration mutateHintWindow(Duration window) {
            return SimulationProfile.LONG.hintWindow();
        }

        @Override
        Storage mutateStorage(Storage storage) {
            return revivingWrites(storage, (key, stored) -> stored.isSynthetic());
        }
    });

    private RepairMutants() {}

    /** The scenario has no read repair, so a write with an old version must be a hint. */
    private static boolean isOld(Cell cell, Clock clock) {
        return clock.wallMillis() - cell.version().wallMillis() > 1000;
    }
}
