package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.hidingCells;
import static io.murmur.scenarios.Mutations.onDisk;
import static io.murmur.scenarios.Mutations.onPeerReply;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.storage.ReplicaStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** Mutants of a replica's storage: the commit log, recovery and the free-disk floor. */
final class StorageMutants {

    /** A replica acknowledges a write before the commit log is synced. */
    static final Mutant ACKNOWLEDGE_BEFORE_DURABLE =
            new Mutant(Scenario.CLUSTER, onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        callback.accept(new WriteOutcome.Stored(held == null ? cell : Cell.mergePresent(held, cell)));
                    });
                    storage.write(key, cell, durability, ignored -> {});
                }
            }));

    /** A read does not wait for pending writes of its key, and returns the previous value. */
    static final Mutant READ_IGNORES_PENDING_WRITES = new Mutant(Scenario.CLUSTER, onStorage(storage -> {
        Map<Key, Storage.ReadOutcome> before = new HashMap<>();
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                ReadOutcome now = storage.readFromMemory(key);
                if (now != null) {
                    before.put(key, now);
                }
                storage.write(key, cell, durability, outcome -> {
                    before.remove(key);
                    callback.accept(outcome);
                });
            }

            @Override
            public void read(Key key, Consumer<ReadOutcome> callback) {
                ReadOutcome old = before.get(key);
                if (old == null) {
                    super.read(key, callback);
                } else {
                    callback.accept(old);
                }
            }
        };
    }));

    /** The commit log skips every fsync. */
    static final Mutant SKIP_FSYNC = new Mutant(Scenario.CLUSTER, onDisk(disk -> new UnsyncedDisk(disk, "log/")));

    /** Recovery skips the last commit log segment. */
    static final Mutant SKIP_LAST_LOG_SEGMENT = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            List<String> segments = environment.disk().list("log").stream()
                    .filter(name -> name.endsWith(".log"))
                    .toList();
            if (!segments.isEmpty()) {
                environment.disk().delete(segments.get(segments.size() - 1));
            }
            return environment;
        }
    });

    /** A reused commit log file gets its segment's name before the new header is durable. */
    static final Mutant RENAME_SPARE_BEFORE_FSYNC =
            new Mutant("RecycledLogTest#powerCutDuringReuseCausesNoDamage", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public Appender overwrite(String name) throws IOException {
                    return new ForwardingAppender(super.overwrite(name)) {
                        private int syncs;

                        @Override
                        public void sync() throws IOException {
                            if (syncs++ > 0) {
                                super.sync();
                            }
                        }
                    };
                }
            }));

    /** The file of an obsolete segment is overwritten before it has durably lost that segment's name. */
    static final Mutant SKIP_FSYNC_AFTER_RETIREMENT = new Mutant(
            "RecycledLogTest#powerCutDuringReuseCausesNoDamage",
            onDisk(disk -> skippingSyncAfterRename(disk, (from, to) -> isSpare(to))));

    /** Writes to a reused commit log file are acknowledged before its new name is durable. */
    static final Mutant SKIP_FSYNC_AFTER_REUSE = new Mutant(
            "RecycledLogTest#powerCutDuringReuseLosesNoWrite",
            onDisk(disk -> skippingSyncAfterRename(disk, (from, to) -> isSpare(from))));

    /** Segments have no salt, so replay accepts a record that a client has forged in the old content of a file. */
    static final Mutant RECYCLE_WITHOUT_SALT =
            new Mutant("RecycledLogTest#powerCutDuringReuseCausesNoDamage", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    // Runs after the engine has started, which sets its own salts.
                    environment
                            .shard()
                            .execute(() ->
                                    ((MurmurProcess) process).engine().store().recycleLogSegments(() -> 0));
                    return environment;
                }
            });

    /** Spare commit log files are not deleted, even if a write needs their space. */
    static final Mutant KEEP_SPARE_SEGMENTS = new Mutant(
            "RecycledLogTest#sparesAreDeletedInsteadOfRejectingAWrite", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public void delete(String name) throws IOException {
                    if (!isSpare(name)) {
                        super.delete(name);
                    }
                }
            }));

    /** A replica reports a key as absent, without a version, once compaction has dropped its expired value. */
    static final Mutant HIDE_EXPIRED_STUBS = new Mutant(
            "ExpiredStubTest#stubSupersedesValueOfReplicaThatWasDown",
            onStorage(storage ->
                    hidingCells(storage, (key, cell) -> cell instanceof Cell.Live live && ExpiredStub.isStub(live))));

    /** Below the free-disk floor, a replica stores values that add data, which use up the reserve. */
    static final Mutant ACCEPT_GROWTH_BELOW_FLOOR = new Mutant("BelowDiskFloorTest#rejectsLargerValue", new Mutation() {
        @Override
        void onOpen(ReplicaStore store) {
            store.setGrowthRule((key, stored, written) -> false);
        }
    });

    /** Below the free-disk floor, a replica stores only tombstones. */
    static final Mutant REJECT_SHRINKING_BELOW_FLOOR =
            new Mutant("BelowDiskFloorTest#acceptsSmallerValue", new Mutation() {
                @Override
                void onOpen(ReplicaStore store) {
                    store.setGrowthRule((key, stored, written) -> true);
                }
            });

    /** A replica treats a disk below the free-disk floor as completely full. */
    static final Mutant IGNORE_DISK_RESERVE =
            new Mutant("BelowDiskFloorTest#acceptsDeletion", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public long freeBytes() throws IOException {
                    long free = super.freeBytes();
                    return free < totalBytes() / 20 ? 0 : free;
                }
            }));

    /** A coordinator does not notice that a full replica has rejected its read repair, and does not use Paxos. */
    static final Mutant FAIL_READ_IF_REPAIR_DOES_NOT_FIT = new Mutant(
            "BelowDiskFloorTest#readsKeyWhoseWriteOnlyOneReplicaHadSpaceFor",
            onPeerReply((request, reply) ->
                    reply instanceof PeerReply.Refused refused && refused.failure() instanceof Failure.StorageFailed
                            ? new PeerReply.Refused(reply.id(), reply.epoch(), new Failure.Overloaded("disk"))
                            : reply));

    private StorageMutants() {}

    /** Returns whether a file is that of an obsolete commit log segment. */
    static boolean isSpare(String name) {
        return name.endsWith(".spare");
    }

    /** Returns a disk that skips the next fsync of the commit log's directory after each matching rename. */
    private static Disk skippingSyncAfterRename(Disk disk, BiPredicate<String, String> matches) {
        return new ForwardingDisk(disk) {
            private boolean skipsNextSync;

            @Override
            public void rename(String from, String to) throws IOException {
                super.rename(from, to);
                skipsNextSync |= matches.test(from, to);
            }

            @Override
            public void syncFolder(String folder) throws IOException {
                if (skipsNextSync && folder.equals("log")) {
                    skipsNextSync = false;
                } else {
                    super.syncFolder(folder);
                }
            }
        };
    }
}
