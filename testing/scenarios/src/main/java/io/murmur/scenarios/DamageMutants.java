package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onDisk;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Mutants of the detection and repair of damaged data. */
final class DamageMutants {

    /** The checksum of an SSTable's record is not verified. */
    static final Mutant SKIP_RECORD_CHECKSUM =
            new Mutant("DamagedReplicaTest#flippedBitIsNeverServed", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public Source open(String name) throws IOException {
                    return name.endsWith(".mapdb")
                            ? new MatchingChecksums(super.open(name), disk.readAll(name))
                            : super.open(name);
                }
            }));

    /** A replica that has found damage reports its keys as absent, instead of abstaining. */
    static final Mutant ANSWER_FOR_DAMAGED_SLOTS = new Mutant(
            "DamagedReplicaTest#flippedBitIsNeverServed",
            onRead(outcome ->
                    outcome instanceof ReadOutcome.Refused refused && refused.fault() == Storage.StorageFault.DAMAGED
                            ? ReadOutcome.Found.NOTHING
                            : outcome));

    /** Different cells of one version count as concurrent writes, so the larger bytes win. */
    static final Mutant TREAT_CONFLICT_AS_TIE = new Mutant(
            "DamagedReplicaTest#readReturnsTheCopyOfTheMajority",
            onRead(outcome -> outcome instanceof ReadOutcome.Found(Cell.Live live)
                    ? new ReadOutcome.Found(new Cell.Live(
                            new Version(live.version().timestamp(), NodeId.FORMAT_7_CLIENTS),
                            live.expiresAtMillis(),
                            live.value()))
                    : outcome));

    /** A replica applies its purge boundary to a cell that the other replicas have confirmed. */
    static final Mutant IGNORE_RESTORED_CELL = new Mutant(
            "DamagedReplicaTest#fullRepairRestoresLostKey",
            Mutations.onSent(SyncRequest.Push.class, push -> withRestore(push, false)));

    /** A repair restores every cell that is older than the purge boundary, without a vote. */
    static final Mutant RESTORE_WITHOUT_VOTE =
            new Mutant("DamagedReplicaTest#fullRepairDoesNotResurrectDeletedKey", new Mutation() {
                @Override
                Message mutateSentMessage(Message message) {
                    return switch (message) {
                        case SyncRequest.Push push -> withRestore(push, true);
                        case SyncReply.SlotDigestsReply it ->
                            new SyncReply.SlotDigestsReply(
                                    it.id(), it.epoch(), 0, it.watermarkMillis(), it.timestamp(), it.digests());
                        default -> message;
                    };
                }
            });

    /** An atomic operation does not notice that a replica should have had an old value, so any one copy wins. */
    static final Mutant TRUST_OLD_COPY_OF_MINORITY = new Mutant(
            "DamagedReplicaTest#deletedKeyOfOneReplicaStaysDeleted", onStorage(DamageMutants::trustingOldCopies));

    private DamageMutants() {}

    /** Disables the vote on old keys in the prepare phase, which hides most faults that resurrect a key on one replica. */
    static Storage trustingOldCopies(Storage storage) {
        return new AlteredStorage(storage) {
            @Override
            public long purgeBoundary(int slot) {
                return PurgeBoundaries.NONE;
            }
        };
    }

    private static SyncRequest.Push withRestore(SyncRequest.Push push, boolean isRestore) {
        return new SyncRequest.Push(
                push.id(), push.epoch(), push.deadlineNanos(), push.partition(), push.entries(), isRestore);
    }

    private static Mutation onRead(UnaryOperator<ReadOutcome> change) {
        return onStorage(storage -> new AlteredStorage(storage) {
            @Override
            public void read(Key key, Consumer<ReadOutcome> callback) {
                super.read(key, outcome -> callback.accept(change.apply(outcome)));
            }
        });
    }

    /** Adjusts the checksum at the end of each record to the bits that have changed since the file was opened. */
    private static final class MatchingChecksums implements Disk.Source {
        private final Disk.Source file;
        private final byte[] intact;

        MatchingChecksums(Disk.Source file, byte[] intact) {
            this.file = file;
            this.intact = intact;
        }

        @Override
        public int read(long position, ByteBuffer into) throws IOException {
            int from = into.position();
            int count = file.read(position, into);
            int length = count - Integer.BYTES;
            if (length > 0) {
                int start = into.arrayOffset() + from;
                int change = Checksums.crc32c(into.array(), start, start + length)
                        ^ Checksums.crc32c(intact, (int) position, (int) position + length);
                into.putInt(from + length, into.getInt(from + length) ^ change);
            }
            return count;
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
