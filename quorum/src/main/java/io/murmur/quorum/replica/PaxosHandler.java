package io.murmur.quorum.replica;

import com.google.common.collect.Sets;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves prepare and accept requests (CASPaxos; Rystsov, 2018). The stored cell is the accepted value, and
 * {@link CasAcceptor} holds the promises. Promises are checked when a request arrives, and the commit log preserves
 * that order: a promise returns the cell after all earlier writes have taken effect. Confined to the shard's thread.
 */
public final class PaxosHandler {

    private final Replica replica;
    private final Clock clock;
    private final Storage storage;
    private final QuorumEnvironment environment;
    private final HybridClock hybridClock;
    private final CasAcceptor acceptor;
    private final RecentWrites recentWrites;
    private final DeltaParents parents;
    private final PromiseBound promiseBound;
    private final Counters<QuorumCounter> counters;

    PaxosHandler(
            Replica replica,
            QuorumEnvironment environment,
            HybridClock hybridClock,
            CasAcceptor acceptor,
            RecentWrites recentWrites,
            PromiseBound promiseBound,
            Counters<QuorumCounter> counters) {
        this.replica = replica;
        this.clock = environment.clock();
        this.storage = environment.storage();
        this.environment = environment;
        this.hybridClock = hybridClock;
        this.acceptor = acceptor;
        this.recentWrites = recentWrites;
        this.parents = new DeltaParents(replica, acceptor);
        this.promiseBound = promiseBound;
        this.counters = counters;
    }

    void prepare(PeerRequest.Prepare prepare, long epoch, boolean hasCaughtUp, Consumer<PeerReply> reply) {
        Key key = prepare.key();
        hybridClock.observe(prepare.ballot());
        acceptor.recordArrival(key, prepare.ballot());
        Version conflicting = acceptor.prepare(key, prepare.ballot(), prepare.id());
        if (conflicting != null) {
            counters.increment(QuorumCounter.BALLOTS_REJECTED);
            acceptor.recordConflict();
            reply.accept(new PeerReply.BallotRejected(prepare.id(), epoch, conflicting));
            return;
        }
        promiseBound.whenCovered(prepare.ballot(), outcome -> {
            switch (outcome) {
                case PromiseOutcome.Recorded ignored ->
                    storage.read(key, found -> {
                        PeerReply answer = promised(prepare, epoch, found, hasCaughtUp);
                        replica.votes().afterVote(prepare, () -> reply.accept(answer));
                    });
                case PromiseOutcome.Refused refused ->
                    reply.accept(new PeerReply.Refused(
                            prepare.id(),
                            epoch,
                            QuorumFailures.ofStorage(refused.fault(), refused.detail(), Effect.NONE)));
            }
        });
    }

    private PeerReply promised(PeerRequest.Prepare prepare, long epoch, ReadOutcome outcome, boolean hasCaughtUp) {
        promiseBound.checkCovers(prepare.ballot());
        return switch (replica.hideIfPossiblyPurged(outcome, hasCaughtUp)) {
            case ReadOutcome.Found found -> {
                boolean isSettled = acceptor.settledState(prepare.key(), found.cell()) == SettledState.SETTLED;
                List<PeerReply.AppliedOperation> done = new ArrayList<>();
                List<Version> forgotten = new ArrayList<>();
                if (found.cell() != null) {
                    acceptor.findOperations(
                            prepare.key(), found.cell().version(), prepare.operations(), done, forgotten);
                }
                List<PeerReply.AncestryLink> links = acceptor.links(prepare.key(), prepare.since());
                yield new PeerReply.Promised(
                        prepare.id(),
                        epoch,
                        found.cell(),
                        isSettled,
                        links,
                        PeerReply.AppliedOperation.fitInMessage(done.iterator(), found.cell()),
                        forgotten,
                        history(prepare, found.cell(), links),
                        purgeBoundary(prepare.key(), found.cell(), hasCaughtUp));
            }
            case ReadOutcome.Refused refused -> Replica.refusal(prepare, epoch, refused);
        };
    }

    /** Returns the time before which a replica without a value can no longer have the key's tombstone. */
    private long purgeBoundary(Key key, @Nullable Cell cell, boolean hasCaughtUp) {
        return hasCaughtUp && !(cell instanceof Cell.Live) ? storage.purgeBoundary(key.slot()) : PurgeBoundaries.NONE;
    }

    /** Reads a key that a transaction has locked. */
    void read(PeerRequest.Lock lock, long epoch, boolean hasCaughtUp, Consumer<PeerReply> reply) {
        Key key = lock.key();
        storage.read(
                key,
                outcome -> reply.accept(
                        switch (replica.hideIfPossiblyPurged(outcome, hasCaughtUp)) {
                            case ReadOutcome.Found found ->
                                new PeerReply.Promised(
                                        lock.id(),
                                        epoch,
                                        found.cell(),
                                        acceptor.settledState(key, found.cell()) == SettledState.SETTLED,
                                        List.of(),
                                        List.of(),
                                        List.of(),
                                        PeerReply.History.NONE,
                                        purgeBoundary(key, found.cell(), hasCaughtUp));
                            case ReadOutcome.Refused refused -> Replica.refusal(lock, epoch, refused);
                        }));
    }

    private PeerReply.History history(
            PeerRequest.Prepare prepare, @Nullable Cell held, List<PeerReply.AncestryLink> links) {
        Key key = prepare.key();
        long forgotten = Math.max(recentWrites.forgottenTimestamp(), acceptor.floor(key.slot()));
        Version since = prepare.since();
        PeerReply.AcknowledgedCells acknowledged = null;
        if (since != null && prepare.ballot().isAfter(since) && since.timestamp() > forgotten) {
            acknowledged = acknowledgedCells(key, since, held, links);
        }
        List<Version> ids = new ArrayList<>();
        for (Version id : prepare.operations()) {
            if (OperationIds.lowestBallot(id) > forgotten) {
                ids.add(id);
            }
        }
        if (ids.isEmpty()) {
            return acknowledged == null ? PeerReply.History.NONE : new PeerReply.History(null, List.of(), acknowledged);
        }
        long sinceTimestamp = OperationIds.lowestBallot(Collections.min(ids));
        RecentWrites.Arrivals arrivals = recentWrites.arrivals(key, environment.rangeTombstoneOf(key), sinceTimestamp);
        KeyHistory history = new KeyHistory(
                held == null ? null : held.version(), arrivals, acceptor.linksSince(key, sinceTimestamp));
        return history.report(ids, prepare.ballot(), acknowledged);
    }

    /** Returns the evidence on the proposals from {@code since} on, or null if it does not fit in a message. */
    private PeerReply.@Nullable AcknowledgedCells acknowledgedCells(
            Key key, Version since, @Nullable Cell held, List<PeerReply.AncestryLink> links) {
        RecentWrites.Arrivals arrivals =
                recentWrites.arrivals(key, environment.rangeTombstoneOf(key), since.timestamp());
        Set<CellId> counted = Sets.difference(arrivals.counted(), arrivals.plainWrites());
        List<CellId> plainWrites = Stream.concat(
                        Stream.ofNullable(held).map(Cell::version),
                        links.stream().map(PeerReply.AncestryLink::parent))
                .filter(Objects::nonNull)
                .map(CellId::of)
                .filter(arrivals.plainWrites()::contains)
                .toList();
        if (Math.max(counted.size(), plainWrites.size()) > PeerReply.MAX_LINKS) {
            return null;
        }
        return new PeerReply.AcknowledgedCells(
                List.copyOf(Sets.intersection(counted, arrivals.settled())),
                List.copyOf(Sets.difference(counted, arrivals.settled())),
                plainWrites);
    }

    /** Passes to the callback the promise or cell version that already preempts a ballot here, or else null. */
    public void findConflict(Key key, Version ballot, Consumer<@Nullable Version> callback) {
        replica.read(key, false, outcome -> {
            Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
            callback.accept(
                    held != null && held.version().isAfter(ballot)
                            ? held.version()
                            : acceptor.preemptingBallot(key, ballot));
        });
    }

    /** Returns whether a ballot is promised for the key, and no cell with that ballot has been stored yet. */
    public boolean hasPromise(Key key) {
        return acceptor.hasPromise(key);
    }

    /** Returns whether the ancestry that this replica knows proves that a cell includes none of these operations. */
    public boolean includesNone(Key key, @Nullable Cell cell, List<Version> operationIds) {
        return cell == null || operationIds.isEmpty() || acceptor.includesNone(key, cell.version(), operationIds);
    }

    /**
     * Promises the ballot of this shard's own proposal, which must be based on a {@link Replica#readFromMemory} or
     * {@link Replica#highestVersion} in the same task. Returns false if the key is locked or the ballot is preempted.
     * The proposal must not be sent until {@link #whenPromiseIsDurable}.
     */
    public boolean tryPromise(Key key, List<PeerReply.AncestryLink> links, long requestId) {
        if (replica.isLocked(key) || promise(key, links.getFirst().version(), requestId) != null) {
            return false;
        }
        // Record the link now, so that a majority knows it as soon as any peer stores the cell.
        acceptor.link(key, links, null);
        return true;
    }

    /** Returns whether a promise of this ballot is already durable. */
    public boolean isPromiseDurable(Version ballot) {
        return promiseBound.covers(ballot);
    }

    /** Runs a task when a promise of this ballot is durable, which is usually immediately. Skips it on a disk error. */
    public void whenPromiseIsDurable(Version ballot, Runnable task) {
        promiseBound.whenCovered(ballot, outcome -> {
            if (outcome instanceof PromiseOutcome.Recorded) {
                task.run();
            }
        });
    }

    /** Records the ancestry of a cell that may later reach this node without its links, for example by streaming. */
    public void recordLinks(Key key, List<PeerReply.AncestryLink> links) {
        acceptor.link(key, links, null);
    }

    /** Promises a proposal's ballot in memory. Returns the conflicting version, or null on success. */
    private @Nullable Version promise(Key key, Version ballot, long requestId) {
        acceptor.recordArrival(key, ballot);
        return acceptor.prepare(key, ballot, requestId);
    }

    void onProposal(
            NodeId from,
            PeerRequest.Accept accept,
            long epoch,
            CacheSettings cache,
            long arrivedNanos,
            Consumer<PeerReply> reply) {
        PeerRequest.Accept whole = accept.hasDelta() ? parents.restoreFromMemory(accept) : accept;
        if (whole == null) {
            parents.restore(
                    accept,
                    restored -> replica.serve(from, restored, clock.monotonicNanos(), reply),
                    conflicting -> onParentMissing(accept, epoch, conflicting, reply));
        } else if (whole.condition() != null) {
            acceptConditionally(from, whole, epoch, cache, arrivedNanos, reply);
        } else {
            accept(whole, epoch, cache, arrivedNanos, reply);
        }
    }

    private void onParentMissing(
            PeerRequest.Accept delta, long epoch, @Nullable Version conflicting, Consumer<PeerReply> reply) {
        if (conflicting != null) {
            rejectProposal(delta, epoch, conflicting, reply);
            return;
        }
        // Record the links now. If the other replicas commit the cell first, it arrives as a plain write, without
        // links.
        recordLinks(delta.key(), delta.links());
        counters.increment(QuorumCounter.DELTA_MISSES);
        reply.accept(new PeerReply.ParentMissing(delta.id(), epoch));
    }

    /**
     * Runs both Paxos phases for a proposal whose ballot only the coordinator's near replica has promised
     * (docs/design/replication.md#one-round-trip).
     */
    private void acceptConditionally(
            NodeId from,
            PeerRequest.Accept accept,
            long epoch,
            CacheSettings cache,
            long arrivedNanos,
            Consumer<PeerReply> reply) {
        hybridClock.observe(accept.cell().version());
        Version conflicting = promise(accept.key(), accept.cell().version(), accept.id());
        if (conflicting != null) {
            rejectProposal(accept, epoch, conflicting, reply);
            return;
        }
        if (meetsConditionInMemory(accept)) {
            accept(accept, epoch, cache, arrivedNanos, reply);
            return;
        }
        storage.read(accept.key(), outcome -> {
            switch (outcome) {
                case ReadOutcome.Found found -> {
                    Version rejected = checkCondition(accept, found.cell());
                    if (rejected == null) {
                        // Check the request again, because the ring may have changed during the read.
                        replica.serve(from, accept.unconditional(), clock.monotonicNanos(), reply);
                    } else {
                        rejectProposal(accept, epoch, rejected, reply);
                    }
                }
                case ReadOutcome.Refused refused -> reply.accept(Replica.refusal(accept, epoch, refused));
            }
        });
    }

    private boolean meetsConditionInMemory(PeerRequest.Accept accept) {
        if (accept.isBlind()) {
            Version highest = storage.highestVersion(accept.key());
            return highest != null
                    && !highest.isAfter(
                            Objects.requireNonNull(accept.condition()).version());
        }
        CellView cached = storage.peek(accept.key());
        if (cached != null) {
            return checkCondition(accept, cached) == null;
        }
        ReadOutcome.Found found = storage.readFromMemory(accept.key());
        return found != null && checkCondition(accept, found.cell()) == null;
    }

    /** Returns the version with which to reject a conditional proposal after reading the key, or null to continue. */
    private @Nullable Version checkCondition(PeerRequest.Accept accept, @Nullable CellView held) {
        Digest condition = Objects.requireNonNull(accept.condition());
        if (held != null
                && (accept.isBlind()
                        ? held.version().isAfter(condition.version())
                        : !condition.version().isAfter(held.version()) && !condition.equals(Digest.of(held)))) {
            // If the proposed cell is already stored, some replica has found the condition to be met.
            return Cell.compare(held.toCell(), accept.cell()) == 0 ? null : held.version();
        }
        Version ballot = accept.cell().version();
        if (!accept.isBlind() && mayBeDeleted(accept.key(), condition, held)) {
            return Version.ZERO;
        }
        // A read may have reported the expiry of the value that the proposal extends.
        boolean hasExpired = !accept.isBlind() && Cell.expiresBetween(held, ballot.wallMillis(), clock.wallMillis());
        // A higher ballot may have been promised during the read. Its proposer may write nothing, so reject with
        // version zero, which makes the coordinator store a hint.
        return hasExpired || acceptor.preemptingBallot(accept.key(), ballot) != null ? Version.ZERO : null;
    }

    /** Returns whether the parent of a proposal may be a deleted value whose tombstone this replica has purged. */
    boolean mayBeDeleted(Key key, Digest parent, @Nullable CellView held) {
        return (held == null || held.valueLength() < 0)
                && !parent.equals(Digest.ABSENT)
                && !parent.version().isSynthetic()
                && parent.version().wallMillis() < storage.purgeBoundary(key.slot());
    }

    /**
     * Rejects a proposal. A proposer concludes from a rejection that the cell was never stored here, so a duplicate of
     * an accepted request gets no reply.
     */
    private void rejectProposal(PeerRequest.Accept accept, long epoch, Version conflicting, Consumer<PeerReply> reply) {
        boolean isDuplicate = acceptor.wasAccepted(accept.key(), accept.cell().version());
        acceptor.link(accept.key(), accept.links(), null);
        counters.increment(QuorumCounter.BALLOTS_REJECTED);
        acceptor.recordConflict();
        if (!isDuplicate) {
            reply.accept(new PeerReply.BallotRejected(accept.id(), epoch, conflicting));
        }
    }

    private void accept(
            PeerRequest.Accept accept, long epoch, CacheSettings cache, long arrivedNanos, Consumer<PeerReply> reply) {
        Key key = accept.key();
        Version version = accept.cell().version();
        Version highest = accept.highestBallot();
        hybridClock.observe(highest);
        acceptor.recordArrival(key, highest);
        Version conflicting = acceptor.preemptingFence(key, accept.cell());
        if (conflicting == null) {
            conflicting = acceptor.accept(key, version, accept.next(), accept.id());
        }
        if (conflicting != null) {
            rejectProposal(accept, epoch, conflicting, reply);
            return;
        }
        Invariants.check(!accept.hasDelta(), "a delta would be stored as a value");
        PendingAccept acceptance =
                new PendingAccept(accept, epoch, arrivedNanos, acceptor.wasAccepted(key, version), reply);
        acceptor.link(key, accept.links(), version);
        if (promiseBound.covers(highest)) {
            acceptance.promised(PromiseBound.RECORDED);
        } else {
            promiseBound.whenCovered(highest, acceptance::promised);
        }
        parents.onWriteStarted(accept);
        replica.votes().onWrite(key, version);
        replica.leaseGate().onWriteStarted(key, version);
        storage.write(
                key,
                accept.cell(),
                accept.isBlind() ? cache.durability() : Durability.FSYNC,
                recentWrites.track(key, accept.cell(), acceptance));
    }

    /** Replies to an accept request once both its cell and its promises are durable. */
    private final class PendingAccept implements Consumer<WriteOutcome> {
        private final PeerRequest.Accept accept;
        private final long epoch;
        private final long arrivedNanos;
        private final boolean isDuplicate;
        private final Consumer<PeerReply> reply;
        private @Nullable PromiseOutcome promised;
        private @Nullable WriteOutcome written;

        /**
         * Starts tracking an accept request.
         *
         * @param arrivedNanos the arrival time, on the monotonic clock
         * @param isDuplicate whether this replica has admitted the same proposal before
         */
        PendingAccept(
                PeerRequest.Accept accept,
                long epoch,
                long arrivedNanos,
                boolean isDuplicate,
                Consumer<PeerReply> reply) {
            this.accept = accept;
            this.epoch = epoch;
            this.arrivedNanos = arrivedNanos;
            this.isDuplicate = isDuplicate;
            this.reply = reply;
        }

        void promised(PromiseOutcome outcome) {
            promised = outcome;
            replyIfReady();
        }

        @Override
        public void accept(WriteOutcome outcome) {
            written = outcome;
            parents.onWriteEnded(accept);
            if (outcome instanceof WriteOutcome.Stored held) {
                Version version = held.cell().version();
                acceptor.onStored(accept.key(), version);
                if (version.equals(accept.cell().version())) {
                    recentWrites.recordStored(accept.key(), version, null, true, arrivedNanos);
                }
            }
            replyIfReady();
        }

        private void replyIfReady() {
            if (promised != null && written != null && isConclusive(written)) {
                reply.accept(accepted(promised, written));
            }
        }

        /**
         * Returns whether the storage's result shows if the proposal took effect. It does not if the stored cell may
         * have arrived later and be derived from the proposal. No reply is sent then, so the coordinator treats the
         * outcome as unknown.
         */
        private boolean isConclusive(WriteOutcome write) {
            return !(write instanceof WriteOutcome.Stored held)
                    || !(isDuplicate || held.mayHaveBeenVisible())
                    || Cell.compare(held.cell(), accept.cell()) == 0;
        }

        private PeerReply accepted(PromiseOutcome promise, WriteOutcome write) {
            long id = accept.id();
            return switch (write) {
                case WriteOutcome.Refused refused ->
                    new PeerReply.Refused(
                            id, epoch, QuorumFailures.ofStorage(refused.fault(), refused.detail(), Effect.UNKNOWN));
                case WriteOutcome.Stored held
                when Cell.compare(held.cell(), accept.cell()) != 0 ->
                    new PeerReply.BallotRejected(id, epoch, held.cell().version());
                case WriteOutcome.Stored ignored ->
                    switch (promise) {
                        case PromiseOutcome.Recorded stored -> {
                            promiseBound.checkCovers(accept.highestBallot());
                            yield new PeerReply.Accepted(id, epoch);
                        }
                        case PromiseOutcome.Refused refused ->
                            new PeerReply.Refused(
                                    id,
                                    epoch,
                                    QuorumFailures.ofStorage(refused.fault(), refused.detail(), Effect.UNKNOWN));
                    };
            };
        }
    }
}
