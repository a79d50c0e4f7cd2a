package io.murmur.quorum.replica;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the cells that arrive outside Paxos: plain writes, clears, hints and read repairs. A cell below a promised
 * ballot is stored but not acknowledged. Confined to the shard's thread.
 */
final class PlainWriteHandler {

    private final Storage storage;
    private final QuorumEnvironment environment;
    private final HybridClock hybridClock;
    private final CasAcceptor acceptor;
    private final RecentWrites recentWrites;
    private final Votes votes;
    private final ClearBarriers barriers;
    private final LeaseGate leaseGate;

    PlainWriteHandler(
            QuorumEnvironment environment,
            HybridClock hybridClock,
            CasAcceptor acceptor,
            RecentWrites recentWrites,
            Votes votes,
            ClearBarriers barriers,
            LeaseGate leaseGate) {
        this.storage = environment.storage();
        this.environment = environment;
        this.hybridClock = hybridClock;
        this.acceptor = acceptor;
        this.recentWrites = recentWrites;
        this.votes = votes;
        this.barriers = barriers;
        this.leaseGate = leaseGate;
    }

    /** Pauses a partition for a clear, and replies as if its range tombstone had been written. */
    PeerReply prepare(PeerRequest.PrepareClear clear, long epoch) {
        Key key = clear.key();
        Version version = clear.version();
        hybridClock.observe(version);
        // If a range tombstone with this version or a higher one has already arrived, start no barrier: no further
        // range tombstone might arrive to lift it.
        boolean isLate = !recentWrites
                .arrivals(key, key, version.timestamp())
                .plainWrites()
                .isEmpty();
        Version highest = isLate ? hybridClock.stamp() : barriers.prepare(key, version);
        return version.isAfter(highest) || recentWrites.wasAcknowledged(key, version)
                ? new PeerReply.WriteReply(clear.id(), epoch, null)
                : new PeerReply.BallotRejected(clear.id(), epoch, highest);
    }

    void write(PeerRequest.Write write, long epoch, CacheSettings cache, long arrivedNanos, Consumer<PeerReply> reply) {
        Version version = write.cell().version();
        hybridClock.observe(version);
        boolean isClear = RangeTombstone.isKey(write.key());
        Version promised = isClear ? versionBlockingClear(write.key(), version) : versionPreempting(write);
        boolean mayBeMissed = acceptor.mayHaveRetiredPromise(write.key(), version);
        Cell stored = acceptor.beforeWrite(write.key(), write.cell());
        acceptor.recordArrival(write.key(), version);
        votes.onWrite(write.key(), version);
        leaseGate.onWriteStarted(write.key(), version);
        Consumer<WriteOutcome> onWritten = outcome -> {
            PeerReply answer = written(epoch, write, outcome, promised, mayBeMissed, arrivedNanos);
            if (isClear && !RangeTombstone.isEviction(write.key(), version)) {
                votes.afterOpenUnder(write.key(), () -> reply.accept(answer));
            } else {
                reply.accept(answer);
            }
        };
        Consumer<WriteOutcome> callback = outcome -> {
            leaseGate.onWriteEnded(write.key());
            if (outcome instanceof WriteOutcome.Refused refused && refused.fault() == StorageFault.DISK_FULL) {
                succeedIfAlreadyStored(write, refused, onWritten);
            } else {
                onWritten.accept(outcome);
            }
        };
        storage.write(
                write.key(),
                stored,
                isClear ? Durability.FSYNC : cache.durability(),
                write.origin() == null ? recentWrites.track(write.key(), stored, callback) : callback);
    }

    /** Returns the ballot or fence that a write must exceed to be acknowledged, or null if it already does. */
    private @Nullable Version versionPreempting(PeerRequest.Write write) {
        Version ballot = acceptor.preemptingBallot(write.key(), write.cell().version());
        return ballot != null ? ballot : acceptor.preemptingFence(write.key(), write.cell());
    }

    /** Returns the version that a clear must exceed to cover all earlier writes, or null if it already does. */
    private @Nullable Version versionBlockingClear(Key key, Version version) {
        Version highest = acceptor.highestVersion(key);
        return RangeTombstone.isEviction(key, version) || version.isAfter(highest) ? null : highest;
    }

    /**
     * Treats a write to a full disk as successful if the same or a newer cell is already stored. A read repair only
     * needs to know that this replica is not stale, and any readable cell is durable.
     */
    private void succeedIfAlreadyStored(
            PeerRequest.Write write, WriteOutcome outcome, Consumer<WriteOutcome> callback) {
        storage.read(write.key(), read -> {
            Cell held = read instanceof ReadOutcome.Found found ? found.cell() : null;
            callback.accept(
                    held != null && Cell.compare(held, write.cell()) >= 0 ? new WriteOutcome.Stored(held) : outcome);
        });
    }

    /**
     * Builds the reply to a write from the storage's outcome.
     *
     * @param promised a higher ballot that had been promised when the write arrived, or null
     * @param mayBeMissed whether a higher ballot may have been promised and retired before the write arrived
     * @param arrivedNanos the arrival time, on the monotonic clock
     */
    private PeerReply written(
            long epoch,
            PeerRequest.Write write,
            WriteOutcome outcome,
            @Nullable Version promised,
            boolean mayBeMissed,
            long arrivedNanos) {
        long id = write.id();
        return switch (outcome) {
            case WriteOutcome.Stored held -> {
                Version version = held.cell().version();
                acceptor.onStored(write.key(), version);
                if (RangeTombstone.isKey(write.key())) {
                    barriers.onStored(write.key(), version);
                    if (recentWrites.wasAcknowledged(write.key(), write.cell().version())) {
                        yield new PeerReply.WriteReply(id, epoch, null);
                    }
                }
                if (Cell.compare(held.cell(), write.cell()) == 0) {
                    if (promised == null || recentWrites.wasAcknowledged(write.key(), version)) {
                        recentWrites.recordStored(write.key(), version, write.origin(), true, arrivedNanos);
                        yield new PeerReply.WriteReply(id, epoch, null);
                    }
                    recentWrites.recordStored(write.key(), version, write.origin(), false, arrivedNanos);
                    yield new PeerReply.BallotRejected(id, epoch, promised);
                }
                // A read repair of a proposal that a clear has since deleted must not count: if the read returned the
                // proposal, its outcome would be unknown.
                boolean isDeletedCopy = write.origin() == null && held.cell() instanceof Cell.Tombstone;
                // The tombstone that represents a purge boundary is synthetic: no replica stores it.
                boolean mayBeUnsettled = promised != null || mayBeMissed || isDeletedCopy || version.isSynthetic();
                recentWrites.recordSuperseded(
                        write.key(), write.cell().version(), write.origin() != null, !mayBeUnsettled, arrivedNanos);
                // Another cell has the same version, so the recorded history belongs to that cell.
                boolean isVersionCollision = version.equals(write.cell().version());
                PeerReply replyFromHistory = isVersionCollision ? null : replyFromHistory(write, epoch, mayBeUnsettled);
                if (replyFromHistory != null) {
                    yield replyFromHistory;
                }
                yield mayBeUnsettled
                        ? new PeerReply.BallotRejected(
                                id, epoch, promised != null && promised.isAfter(version) ? promised : version)
                        : new PeerReply.WriteReply(id, epoch, version);
            }
            case WriteOutcome.Refused refused ->
                new PeerReply.Refused(
                        id, epoch, QuorumFailures.ofStorage(refused.fault(), refused.detail(), Effect.UNKNOWN));
        };
    }

    /**
     * Returns the reply to a write that meets a newer cell but may be a retry or concurrent with that cell. Returns
     * null if the write is simply superseded.
     *
     * @param mayBeUnsettled whether an atomic operation may have missed the write
     */
    private @Nullable PeerReply replyFromHistory(PeerRequest.Write write, long epoch, boolean mayBeUnsettled) {
        IdempotencyKey origin = write.origin();
        if (origin == null) {
            return null;
        }
        return switch (recentWrites.statusOf(write.key(), write.cell().version(), origin, mayBeUnsettled)) {
            case ACKNOWLEDGED -> new PeerReply.WriteReply(write.id(), epoch, null);
            case UNKNOWN -> new PeerReply.DuplicateWrite(write.id(), epoch);
            case SUPERSEDED -> wasCleared(write, origin) ? new PeerReply.WriteReply(write.id(), epoch, null) : null;
        };
    }

    /**
     * Returns whether a clear arrived after the write started. If so, the write counts as applied and immediately
     * cleared.
     */
    private boolean wasCleared(PeerRequest.Write write, IdempotencyKey origin) {
        if (RangeTombstone.isKey(write.key())) {
            return false;
        }
        return recentWrites.statusOf(
                        environment.rangeTombstoneOf(write.key()), write.cell().version(), origin, false)
                == RecentWrites.WriteStatus.ACKNOWLEDGED;
    }
}
