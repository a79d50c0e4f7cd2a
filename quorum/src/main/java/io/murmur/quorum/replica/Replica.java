package io.murmur.quorum.replica;

import com.google.common.collect.Sets;
import io.murmur.cluster.AccessCounters;
import io.murmur.cluster.HeapShare;
import io.murmur.cluster.Hints;
import io.murmur.cluster.PaxosPromises;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.cluster.message.CellId;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the reads and writes of local and remote coordinators, and stores hints when this node is a fallback node.
 * Acknowledges a write only once the storage reports it durable (invariant 1).
 *
 * <p>Each request carries the epoch of its partition's {@linkplain Ring#ownershipEpoch last ownership change}. A
 * request with an older epoch is rejected, because its quorum need not intersect current quorums (invariant 7). A
 * request with a newer epoch is parked while that ring is fetched from the sender.
 *
 * <p>For atomic operations, the replica is a CASPaxos acceptor (Rystsov 2018): the stored cell is its accepted state,
 * and {@link CasAcceptor} holds its promises. Promises are checked when a request arrives, and the commit log preserves
 * that order: a promise returns the cell after all earlier writes have taken effect. Requests for a key that a
 * transaction has locked first wait in {@link KeyLocks}.
 */
public final class Replica {

    private final DecisionPause decisionPause;

    private final NodeId self;
    private final Clock clock;
    private final HybridClock hybridClock;
    private final Storage storage;
    private final RingSource ring;
    private final Hints hints;
    private final ParkedRequests parked;
    private final CasAcceptor acceptor;
    private final KeyLocks locks;
    private final DeltaParents parents;
    private final IntentLeases leases;
    private final HeldKeys heldKeys = new HeldKeys();
    private final PromiseBound promiseBound;
    private final RecentWrites recentWrites;
    private final QuorumSettings settings;
    private final Counters<QuorumCounter> counters;

    /**
     * Creates the replica of one shard.
     *
     * @param greatestTimestamp the greatest timestamp that the storage has ever held or promised
     * @param greatestPromise the greatest timestamp of a ballot that this node has ever promised
     */
    public Replica(
            QuorumEnvironment environment,
            QuorumSettings settings,
            HybridClock hybridClock,
            Counters<QuorumCounter> counters,
            long greatestTimestamp,
            long greatestPromise) {
        this.self = environment.self();
        this.clock = environment.clock();
        this.storage = environment.storage();
        this.ring = environment.ring();
        this.hints = environment.hints();
        this.parked = new ParkedRequests(environment.timers(), counters, settings.bytes(HeapShare.PARKED_REQUESTS));
        this.decisionPause = new DecisionPause(storage, environment.timers(), this::serveParked);
        this.hybridClock = hybridClock;
        this.acceptor = new CasAcceptor(settings, hybridClock, storage, greatestTimestamp, greatestPromise);
        this.parents = new DeltaParents(this, acceptor);
        this.locks = new KeyLocks(environment, acceptor, this::serve);
        acceptor.retainPromisesWhile(locks::isLocked);
        this.leases = new IntentLeases(clock, environment.timers(), greatestPromise != 0);
        this.promiseBound = new PromiseBound(storage, settings.maxClockDrift());
        this.recentWrites = new RecentWrites(clock, settings.maxClockDrift(), greatestTimestamp);
        this.settings = settings;
        this.counters = counters;
    }

    /**
     * Serves a request and replies at most once. Drops the request if its deadline has passed.
     *
     * @param from the coordinator's node
     */
    public void handle(NodeId from, PeerRequest request, Consumer<PeerReply> reply) {
        handle(from, request, clock.monotonicNanos(), reply);
    }

    /** Serves a request with a given arrival time, so that a batch reads the clock only once. */
    void handle(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        if (request instanceof PeerRequest.Prepare query && query.isAncestryQuery()) {
            List<PeerReply.ProposalRecord> links = acceptor.links(query.key(), query.since());
            reply.accept(new PeerReply.Promised(query.id(), ring.current().epoch(), null, false, links));
        } else if (heldKeys.mustWait(request)) {
            heldKeys.await(request.key(), () -> handle(from, request, reply));
        } else {
            locks.handle(from, request, arrivedNanos, reply);
        }
    }

    /**
     * Keeps this replica able to accept its own node's proposal; see {@link HeldKeys}.
     *
     * @return the task that releases the key
     */
    public Runnable hold(Key key, Version ballot) {
        return heldKeys.hold(key, ballot);
    }

    /** Returns whether a request that arrives now would probably wait for another operation's lock on its key. */
    public boolean isBlockedByLock(PeerRequest request) {
        boolean isRead = request instanceof PeerRequest.Read || request instanceof PeerRequest.ReadDigest;
        return heldKeys.mustWait(request)
                || (isRead ? locks.hasWaitingWrite(request.key()) : locks.isLocked(request.key()));
    }

    /** Passes to the callback the promise or cell version that already preempts a ballot here, or else null. */
    public void findConflict(Key key, Version ballot, Consumer<@Nullable Version> callback) {
        read(key, false, outcome -> {
            Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
            callback.accept(
                    held != null && held.version().isAfter(ballot)
                            ? held.version()
                            : acceptor.preemptingBallot(key, ballot));
        });
    }

    /** Serves the requests of a transaction, whose keys must belong to this shard, and replies over the network. */
    public void handle(NodeId from, TransactionMessage.Requests requests) {
        if (hybridClock.millisTooFarAhead(requests.priority()) <= 0) {
            // Otherwise this node's transactions would count as older than a waiting one whose clock is ahead.
            hybridClock.observe(requests.priority());
        }
        locks.handle(from, requests);
    }

    /** Renews or releases the locks that a transaction has on this shard. */
    public void handle(NodeId from, TransactionMessage.ChangeLocks change) {
        if (change.action() == TransactionMessage.LockAction.UNLOCK_ALL) {
            storage.afterPendingWrites(() -> leases.endAll(new TransactionMessage.Attempt(from, change.id())));
        }
        locks.handle(from, change);
    }

    private void serve(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        long remainingNanos = request.deadlineNanos() - arrivedNanos;
        if (remainingNanos <= 0) {
            counters.increment(QuorumCounter.EXPIRED_REQUESTS);
            return;
        }
        // Read the ring once, and pass an admitted write to the storage before returning. When a later task on this
        // thread sees a newer ring, Storage.afterPendingWrites then covers every write admitted under an older one, so
        // a node that bootstraps from this one misses none (see RingSteps).
        Ring currentRing = ring.current();
        String name = RangeTombstone.cacheOf(request.key().cache());
        // The coordinator may have received the ring with a new database before this node.
        CacheSettings cache = request.key().cache().equals(Caches.LOCKS)
                ? Caches.locks(currentRing)
                : settings.caches().getOrUnusedDatabase(name);
        if (RangeTombstone.isKey(request.key()) && cache == null) {
            cache = settings.caches().getIncludingClosed(name);
        }
        long partitionEpoch =
                currentRing.ownershipEpoch(currentRing.partitionOf(request.key().slot()));
        boolean isOfNewerRing = cache != null && request.epoch() > partitionEpoch;
        if (isOfNewerRing) {
            ring.fetchNewerFrom(from);
        }
        if (isOfNewerRing || decisionPause.delays(request)) {
            if (!parked.park(new ParkedRequests.Waiting(from, request, reply), remainingNanos)) {
                counters.increment(QuorumCounter.REPLICA_REJECTIONS);
                Failure full = new Failure.Overloaded("too many requests are waiting for "
                        + (isOfNewerRing ? "ring epoch " + request.epoch() : "a backup"));
                reply.accept(new PeerReply.Refused(request.id(), currentRing.epoch(), full));
            }
            return;
        }
        Failure rejection = rejection(request, currentRing, partitionEpoch, cache);
        if (rejection != null || cache == null) {
            counters.increment(QuorumCounter.REPLICA_REJECTIONS);
            if (rejection instanceof Failure.StaleRing
                    && request instanceof PeerRequest.Accept accept
                    && checkProposal(accept) == null) {
                recordLinks(accept.key(), accept.links());
            }
            Failure reason = rejection != null
                    ? rejection
                    : QuorumFailures.unknownCache(request.key().cache());
            reply.accept(new PeerReply.Refused(request.id(), currentRing.epoch(), reason));
            return;
        }
        long id = request.id();
        long epoch = currentRing.epoch();
        boolean hasCaughtUp =
                hasCaughtUp(currentRing, currentRing.partitionOf(request.key().slot()), cache);
        switch (request) {
            case PeerRequest.Write write -> {
                Version version = write.cell().version();
                hybridClock.observe(version);
                boolean isClear = RangeTombstone.isKey(write.key());
                Version promised = isClear ? versionBlockingClear(write, arrivedNanos) : versionPreempting(write);
                boolean mayBeMissed = acceptor.mayHaveRetiredPromise(write.key(), version);
                Cell stored = acceptor.beforeWrite(write.key(), write.cell());
                acceptor.recordArrival(write.key(), version);
                Consumer<WriteOutcome> onWritten = outcome -> {
                    PeerReply answer = written(epoch, write, outcome, promised, mayBeMissed, arrivedNanos);
                    boolean isHidden =
                            isClear ? !(answer instanceof PeerReply.BallotRejected) : isHidden(write.key(), outcome);
                    send(answer, isHidden, reply);
                };
                Consumer<WriteOutcome> callback = outcome -> {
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
                        write.origin() == null ? recentWrites.track(write.key(), version, callback) : callback);
            }
            case PeerRequest.Hint hint -> {
                hybridClock.observe(hint.cell().version());
                hints.store(
                        hint.target(),
                        hint.key(),
                        hint.cell(),
                        isStored -> reply.accept(hintReply(id, epoch, isStored)));
            }
            case PeerRequest.Read read ->
                read(
                        read.key(),
                        read.countsAsAccess(),
                        outcome -> send(
                                cell(id, epoch, read.key(), hideIfPossiblyPurged(outcome, hasCaughtUp)),
                                isHidden(read.key(), outcome),
                                reply));
            case PeerRequest.ReadDigest read ->
                read(
                        read.key(),
                        read.countsAsAccess(),
                        outcome -> send(
                                digest(id, epoch, read.key(), hideIfPossiblyPurged(outcome, hasCaughtUp)),
                                isHidden(read.key(), outcome),
                                reply));
            case PeerRequest.Prepare prepare -> prepare(prepare, epoch, hasCaughtUp, reply);
            case PeerRequest.Accept delta
            when delta.hasDelta() ->
                parents.restore(
                        delta,
                        whole -> serve(from, whole, clock.monotonicNanos(), reply),
                        conflicting -> onParentMissing(delta, epoch, conflicting, reply));
            case PeerRequest.Accept accept
            when accept.basis() != null -> acceptConditionally(from, accept, epoch, cache, arrivedNanos, reply);
            case PeerRequest.Accept accept -> accept(accept, epoch, cache, arrivedNanos, reply);
        }
    }

    /** Sends a reply now, or after the {@link IntentLeases} if they hide the cell on which it depends. */
    private void send(PeerReply answer, boolean isHidden, Consumer<PeerReply> reply) {
        if (isHidden && toleratesDoubt(reply) && !(answer instanceof PeerReply.Promised)) {
            // A transaction that has sent intents would wait for its own leases.
            reply.accept(new PeerReply.BallotRejected(answer.id(), answer.epoch(), Version.ZERO));
        } else if (isHidden) {
            leases.afterCurrent(() -> reply.accept(answer));
        } else {
            reply.accept(answer);
        }
    }

    private boolean isHidden(Key key, @Nullable ReadOutcome outcome) {
        return outcome instanceof ReadOutcome.Found found && leases.hides(key, found.cell());
    }

    private boolean isHidden(Key key, WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Stored stored && leases.hides(key, stored.cell());
    }

    /** Returns this replica's Paxos promises, for code such as anti-entropy that writes directly to the storage. */
    public PaxosPromises promises() {
        return new PaxosPromises() {
            @Override
            public long timestamp() {
                return acceptor.timestamp();
            }

            @Override
            public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> callback) {
                acceptor.raiseFloor(firstSlot, lastSlot, timestamp, callback);
            }

            @Override
            public void fence(String cache, long timestamp, Consumer<Boolean> callback) {
                acceptor.fence(cache, timestamp, callback);
            }

            @Override
            public void afterIntentLeases(Runnable task) {
                leases.afterCurrent(task);
            }

            @Override
            public Cell beforeWrite(Key key, Cell cell) {
                Cell stored = acceptor.beforeWrite(key, cell);
                acceptor.recordArrival(key, cell.version());
                recentWrites.recordDirectWrite(key, cell.version());
                return stored;
            }
        };
    }

    public DecisionPause decisionPause() {
        return decisionPause;
    }

    /** Reads a key without disk I/O, or returns null if that is not possible; see {@link Storage#readFromMemory}. */
    public ReadOutcome.@Nullable Found readFromMemory(Key key, boolean countsAsAccess) {
        if (hasBlockedWrite(key)) {
            return null;
        }
        AccessCounters.AccessCount before =
                countsAsAccess ? null : storage.uses().of(key);
        ReadOutcome.Found found = storage.readFromMemory(key);
        if (before != null) {
            storage.uses().set(before);
        }
        return isHidden(key, found) ? null : found;
    }

    /** Returns whether a read of the key may have to wait for an earlier write. */
    public boolean hasPendingWrite(Key key) {
        return hasBlockedWrite(key) || storage.hasPendingWrite(key);
    }

    private boolean hasBlockedWrite(Key key) {
        return locks.hasWaitingWrite(key) || heldKeys.hasWaiting(key);
    }

    /** Returns whether an atomic operation in flight may miss a stored cell. */
    public boolean isUnsettled(Key key, Cell held) {
        return acceptor.settledState(key, held) == PeerReply.SettledState.UNSETTLED;
    }

    void read(Key key, boolean countsAsAccess, Consumer<ReadOutcome> callback) {
        if (countsAsAccess) {
            storage.read(key, callback);
            return;
        }
        AccessCounters.AccessCount before = storage.uses().of(key);
        storage.read(key, outcome -> {
            storage.uses().set(before);
            callback.accept(outcome);
        });
    }

    /** Returns the ballot or fence that a write must exceed to be acknowledged, or null if it already does. */
    private @Nullable Version versionPreempting(PeerRequest.Write write) {
        Version ballot = acceptor.preemptingBallot(write.key(), write.cell().version());
        return ballot != null ? ballot : acceptor.preemptingFence(write.key(), write.cell());
    }

    /**
     * Returns the version that a clear must exceed to cover all earlier writes, or null if it already does. Adds the
     * clear's elapsed time as a margin, so that its next round wins even under continuous writes.
     */
    private @Nullable Version versionBlockingClear(PeerRequest.Write clear, long arrivedNanos) {
        if (RangeTombstone.isEviction(clear.key(), clear.cell().version())) {
            return null;
        }
        Version greatest = acceptor.versionAboveMark(clear.key(), clear.cell().version());
        if (greatest == null || clear.origin() == null) {
            return greatest;
        }
        long transitMillis = (arrivedNanos - clear.origin().sinceNanos()) / 1_000_000;
        return greatest.later(Math.clamp(transitMillis, 0, hybridClock.maxSkewMillis() / 8));
    }

    private void prepare(PeerRequest.Prepare prepare, long epoch, boolean hasCaughtUp, Consumer<PeerReply> reply) {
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
                    storage.read(
                            key,
                            found -> send(
                                    promised(prepare, epoch, hideIfPossiblyPurged(found, hasCaughtUp)),
                                    isHidden(key, found),
                                    reply));
                case PromiseOutcome.Refused refused ->
                    reply.accept(new PeerReply.Refused(
                            prepare.id(), epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE)));
            }
        });
    }

    private PeerReply promised(PeerRequest.Prepare prepare, long epoch, ReadOutcome outcome) {
        promiseBound.checkCovers(prepare.ballot());
        return switch (outcome) {
            case ReadOutcome.Found found -> {
                List<PeerReply.AppliedOperation> done = new ArrayList<>();
                List<Version> forgotten = new ArrayList<>();
                if (found.cell() != null) {
                    acceptor.findOperations(
                            prepare.key(), found.cell().version(), prepare.operations(), done, forgotten);
                }
                List<PeerReply.ProposalRecord> links = acceptor.links(prepare.key(), prepare.since());
                yield new PeerReply.Promised(
                        prepare.id(),
                        epoch,
                        found.cell(),
                        acceptor.settledState(prepare.key(), found.cell()) == PeerReply.SettledState.SETTLED,
                        links,
                        PeerReply.AppliedOperation.fitInMessage(done.iterator(), found.cell()),
                        forgotten,
                        history(prepare, found.cell(), links));
            }
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(
                        prepare.id(), epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private PeerReply.History history(
            PeerRequest.Prepare prepare, @Nullable Cell held, List<PeerReply.ProposalRecord> links) {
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
        RecentWrites.Arrivals arrivals = recentWrites.arrivals(key, rangeTombstoneOf(key), sinceTimestamp);
        KeyHistory history = new KeyHistory(
                held == null ? null : held.version(), arrivals, acceptor.linksSince(key, sinceTimestamp));
        return history.report(ids, prepare.ballot(), acknowledged);
    }

    /** Returns the evidence on the proposals from {@code since} on, or null if it does not fit in a message. */
    private PeerReply.@Nullable AcknowledgedCells acknowledgedCells(
            Key key, Version since, @Nullable Cell held, List<PeerReply.ProposalRecord> links) {
        RecentWrites.Arrivals arrivals = recentWrites.arrivals(key, rangeTombstoneOf(key), since.timestamp());
        Set<CellId> counted = Sets.difference(arrivals.counted(), arrivals.plainWrites());
        List<CellId> plainWrites = Stream.concat(
                        Stream.ofNullable(held).map(Cell::version),
                        links.stream().map(PeerReply.ProposalRecord::basis))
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

    /** Returns whether every atomic operation with a higher ballot is certain to see a stored cell here. */
    public boolean isSettled(Key key, @Nullable Cell held) {
        return acceptor.settledState(key, held) == PeerReply.SettledState.SETTLED;
    }

    /** Returns whether a ballot is promised for the key, and no cell with that ballot has been stored yet. */
    public boolean hasPromise(Key key) {
        return acceptor.hasPromise(key);
    }

    /** See {@link Storage#highestVersion}. */
    public @Nullable Version highestVersion(Key key) {
        return locks.hasWaitingWrite(key) || heldKeys.hasWaiting(key) ? null : storage.highestVersion(key);
    }

    /** Returns whether the ancestry that this replica knows proves that a cell includes none of these operations. */
    public boolean includesNone(Key key, @Nullable Cell cell, List<Version> operationIds) {
        return cell == null || operationIds.isEmpty() || acceptor.includesNone(key, cell.version(), operationIds);
    }

    /**
     * Promises the ballot of this shard's own proposal, which must be based on a {@link #readFromMemory} or
     * {@link #highestVersion} in the same task. Returns false if the key is locked or the ballot is preempted. The
     * proposal must not be sent until {@link #whenPromiseIsDurable}.
     */
    public boolean tryPromise(Key key, PeerReply.ProposalRecord proposal, long requestId) {
        if (locks.isLocked(key) || promise(key, proposal.version(), requestId) != null) {
            return false;
        }
        // Once any peer stores the cell, a majority knows its link.
        acceptor.link(key, List.of(proposal), null);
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

    /** Promises a proposal's ballot in memory. Returns the conflicting version, or null on success. */
    private @Nullable Version promise(Key key, Version ballot, long requestId) {
        acceptor.recordArrival(key, ballot);
        return acceptor.prepare(key, ballot, requestId);
    }

    private void onParentMissing(
            PeerRequest.Accept delta, long epoch, @Nullable Version conflicting, Consumer<PeerReply> reply) {
        if (conflicting != null) {
            leases.onUnreadableProposal(delta);
            rejectProposal(delta, epoch, conflicting, reply);
            return;
        }
        // If the other replicas commit the cell first, it arrives as a plain write, which has no links.
        recordLinks(delta.key(), delta.links());
        counters.increment(QuorumCounter.DELTA_MISSES);
        reply.accept(new PeerReply.ParentMissing(delta.id(), epoch));
    }

    /** Runs both Paxos phases for a proposal that another replica has promised (decision 0058). */
    private void acceptConditionally(
            NodeId from,
            PeerRequest.Accept accept,
            long epoch,
            CacheSettings cache,
            long arrivedNanos,
            Consumer<PeerReply> reply) {
        if (toleratesDoubt(reply)
                && acceptor.wasAccepted(accept.key(), accept.cell().version())) {
            // A resent intent has already met its condition, and its own next ballot would preempt it.
            accept(accept, epoch, cache, arrivedNanos, reply);
            return;
        }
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
                        serve(from, accept.unconditional(), clock.monotonicNanos(), reply);
                    } else {
                        rejectProposal(accept, epoch, rejected, reply);
                    }
                }
                case ReadOutcome.Refused refused ->
                    reply.accept(new PeerReply.Refused(
                            accept.id(), epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE)));
            }
        });
    }

    private boolean meetsConditionInMemory(PeerRequest.Accept accept) {
        if (accept.isBlind()) {
            Version highest = storage.highestVersion(accept.key());
            return highest != null
                    && !highest.isAfter(Objects.requireNonNull(accept.basis()).version());
        }
        ReadOutcome.Found found = storage.readFromMemory(accept.key());
        return found != null && checkCondition(accept, found.cell()) == null;
    }

    /** Returns the version with which to reject a conditional proposal after reading the key, or null to continue. */
    private @Nullable Version checkCondition(PeerRequest.Accept accept, @Nullable Cell held) {
        Digest basis = Objects.requireNonNull(accept.basis());
        if (held != null
                && (accept.isBlind()
                        ? held.version().isAfter(basis.version())
                        : !basis.version().isAfter(held.version()) && !basis.equals(Digest.of(held)))) {
            // If the proposed cell is already stored, some replica has found the condition to be met.
            return Cell.compare(held, accept.cell()) == 0 ? null : held.version();
        }
        Version ballot = accept.cell().version();
        // A read may have reported the expiry of the value that the proposal extends.
        boolean hasExpired = !accept.isBlind() && Cell.expiresBetween(held, ballot.wallMillis(), clock.wallMillis());
        // A ballot that overtook the proposal during the read may write nothing. The low version requests a hint.
        return hasExpired || acceptor.preemptingBallot(accept.key(), ballot) != null ? Version.ZERO : null;
    }

    /**
     * Rejects a proposal, which implies that its cell was never stored here. A duplicate of an accepted request
     * therefore gets no reply.
     */
    private void rejectProposal(PeerRequest.Accept accept, long epoch, Version conflicting, Consumer<PeerReply> reply) {
        boolean isDuplicate = acceptor.wasAccepted(accept.key(), accept.cell().version());
        acceptor.link(accept.key(), accept.links(), null);
        counters.increment(QuorumCounter.BALLOTS_REJECTED);
        acceptor.recordConflict();
        if (!isDuplicate || toleratesDoubt(reply)) {
            reply.accept(new PeerReply.BallotRejected(accept.id(), epoch, conflicting));
        }
    }

    /** Returns whether a rejection may be sent for a cell that was stored. A transaction concludes nothing from it. */
    private static boolean toleratesDoubt(Consumer<PeerReply> reply) {
        return reply instanceof TransactionReplies;
    }

    private void accept(
            PeerRequest.Accept accept, long epoch, CacheSettings cache, long arrivedNanos, Consumer<PeerReply> reply) {
        Key key = accept.key();
        Version version = accept.cell().version();
        Version highest = highestBallot(accept);
        hybridClock.observe(highest);
        acceptor.recordArrival(key, highest);
        Version conflicting = acceptor.preemptingFence(key, accept.cell());
        if (conflicting == null) {
            conflicting = acceptor.accept(key, version, accept.next(), accept.id());
        }
        if (conflicting != null) {
            leases.onProposal(accept);
            rejectProposal(accept, epoch, conflicting, reply);
            return;
        }
        PendingAccept acceptance =
                new PendingAccept(accept, epoch, arrivedNanos, acceptor.wasAccepted(key, version), reply);
        acceptor.link(key, accept.links(), version);
        promiseBound.whenCovered(highest, acceptance::promised);
        parents.onWriteStarted(accept);
        storage.write(
                key,
                accept.cell(),
                accept.isBlind() ? cache.durability() : Durability.FSYNC,
                recentWrites.track(key, version, acceptance::written));
    }

    /** Records the ancestry of a cell that may later be streamed to this node, which does not transfer its links. */
    public void recordLinks(Key key, List<PeerReply.ProposalRecord> links) {
        acceptor.link(key, links, null);
    }

    /** Retries all parked requests after a ring change or the end of a pause. A request may be parked again. */
    public void serveParked() {
        for (ParkedRequests.Waiting waiting : parked.release()) {
            serve(waiting.from(), waiting.request(), clock.monotonicNanos(), waiting.reply());
        }
    }

    private @Nullable Failure rejection(
            PeerRequest request, Ring currentRing, long partitionEpoch, @Nullable CacheSettings cache) {
        if (cache == null) {
            return QuorumFailures.unknownCache(request.key().cache());
        }
        if (request.epoch() != partitionEpoch || !isForThisNode(request, currentRing, cache)) {
            return new Failure.StaleRing(currentRing.epoch(), Failure.Effect.NONE);
        }
        return switch (request) {
            case PeerRequest.Write write -> checkClockDrift(write.cell().version());
            case PeerRequest.Hint hint -> checkClockDrift(hint.cell().version());
            case PeerRequest.Read ignored -> null;
            case PeerRequest.ReadDigest ignored -> null;
            case PeerRequest.Prepare prepare -> checkClockDrift(prepare.ballot());
            case PeerRequest.Accept accept -> checkProposal(accept);
        };
    }

    private @Nullable Failure checkProposal(PeerRequest.Accept accept) {
        Version ballot = accept.cell().version();
        if (accept.links().isEmpty() || !accept.links().getFirst().version().equals(ballot)) {
            return new Failure.BadRequest("the ancestry of a proposal must start with its cell");
        }
        if (accept.next() != null && !accept.next().isAfter(ballot)) {
            return new Failure.BadRequest("the next ballot of a proposal must be higher than its cell's version");
        }
        return checkClockDrift(highestBallot(accept));
    }

    private static Version highestBallot(PeerRequest.Accept accept) {
        return accept.next() == null ? accept.cell().version() : accept.next();
    }

    /**
     * Returns whether this node is a valid target: a non-replica for a hint, and a replica for any other request. A
     * hint on a replica would count one node twice, and a hint for this node itself would never be delivered.
     */
    private boolean isForThisNode(PeerRequest request, Ring currentRing, CacheSettings cache) {
        int partition = currentRing.partitionOf(request.key().slot());
        boolean owns = currentRing.isOwner(self, partition, currentRing.replication(cache));
        return request instanceof PeerRequest.Hint hint
                ? !owns && currentRing.isOwner(hint.target(), partition, currentRing.replication(cache))
                : owns;
    }

    private @Nullable Failure checkClockDrift(Version version) {
        long tooFarAhead = hybridClock.millisTooFarAhead(version);
        return tooFarAhead > 0 ? new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE) : null;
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
                if (Cell.compare(held.cell(), write.cell()) == 0) {
                    if (promised == null || recentWrites.wasAcknowledged(write.key(), version)) {
                        recentWrites.recordStored(write.key(), version, write.origin(), true, arrivedNanos);
                        yield new PeerReply.WriteReply(id, epoch, null);
                    }
                    recentWrites.recordStored(write.key(), version, write.origin(), false, arrivedNanos);
                    yield new PeerReply.BallotRejected(id, epoch, promised);
                }
                // The tombstone that represents a purge boundary is synthetic: no replica stores it.
                boolean mayBeUnsettled = promised != null || mayBeMissed || version.isSynthetic();
                recentWrites.recordSuperseded(
                        write.key(), write.cell().version(), write.origin() != null, !mayBeUnsettled, arrivedNanos);
                // Two clients chose the same version, so the recorded history belongs to the other write.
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
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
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
        return recentWrites.statusOf(rangeTombstoneOf(write.key()), write.cell().version(), origin, false)
                == RecentWrites.WriteStatus.ACKNOWLEDGED;
    }

    private Key rangeTombstoneOf(Key key) {
        Ring currentRing = ring.current();
        int first = currentRing.firstSlot(currentRing.partitionOf(key.slot()));
        return RangeTombstone.key(key.cache(), first, first + currentRing.slotsPerPartition() - 1);
    }

    private PeerReply hintReply(long id, long epoch, boolean isStored) {
        if (isStored) {
            counters.increment(QuorumCounter.HINTS_STORED);
            return new PeerReply.HintStored(id, epoch);
        }
        counters.increment(QuorumCounter.HINTS_REJECTED);
        return new PeerReply.Refused(id, epoch, new Failure.Overloaded("a fallback node could not store the hint"));
    }

    private boolean hasCaughtUp(Ring currentRing, int partition, CacheSettings cache) {
        Transition transition = currentRing.transition();
        return transition == null
                || currentRing
                        .owners(partition, currentRing.replication(cache).current())
                        .contains(self)
                || transition.synced().contains(self);
    }

    /**
     * Hides old cells while this node is bootstrapping the partition. It may still hold deleted cells from an earlier
     * ownership, whose tombstones the current owners have purged (invariant 5). Hiding them loses nothing, because the
     * current owners have every acknowledged write.
     */
    private ReadOutcome hideIfPossiblyPurged(ReadOutcome outcome, boolean hasCaughtUp) {
        if (hasCaughtUp || !(outcome instanceof ReadOutcome.Found found) || found.cell() == null) {
            return outcome;
        }
        long oldMillis = clock.wallMillis()
                - settings.minPurgeAge()
                        .minus(settings.maxClockDrift().multipliedBy(2))
                        .toMillis();
        return found.cell().version().wallMillis() > oldMillis ? outcome : ReadOutcome.Found.NOTHING;
    }

    private PeerReply cell(long id, long epoch, Key key, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Found found ->
                new PeerReply.ReadReply(id, epoch, found.cell(), acceptor.settledState(key, found.cell()));
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private PeerReply digest(long id, long epoch, Key key, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Found found -> {
                Cell cell = found.cell();
                yield new PeerReply.DigestReply(
                        id, epoch, cell == null ? null : Digest.of(cell), acceptor.settledState(key, cell));
            }
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private static Failure failure(StorageFault fault, String detail, Failure.Effect effect) {
        return switch (fault) {
            case OVERLOADED -> new Failure.Overloaded("replica storage: " + detail);
            case DISK_FULL, DAMAGED, STOPPED -> new Failure.StorageFailed(detail, effect);
        };
    }

    /** Replies to an accept request once both its cell and its promises are durable. */
    private final class PendingAccept {
        private final PeerRequest.Accept accept;
        private final long epoch;
        private final long arrivedNanos;
        private final boolean isDuplicate;
        private final Consumer<PeerReply> reply;
        private @Nullable PromiseOutcome promised;
        private @Nullable WriteOutcome written;

        /** Whether the proposal is an intent that got no lease, and must therefore not be acknowledged. */
        private boolean lacksLease;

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

        void written(WriteOutcome outcome) {
            written = outcome;
            parents.onWriteEnded(accept);
            leases.onProposal(accept);
            if (outcome instanceof WriteOutcome.Stored held) {
                Version version = held.cell().version();
                acceptor.onStored(accept.key(), version);
                if (version.equals(accept.cell().version())) {
                    recentWrites.recordStored(accept.key(), version, null, true, arrivedNanos);
                    Version next = accept.next();
                    lacksLease = next != null
                            && reply instanceof TransactionReplies replies
                            && !leases.tryStart(replies.attempt(), accept.key(), version, next);
                }
            }
            replyIfReady();
        }

        private void replyIfReady() {
            if (promised != null && written != null) {
                if (isConclusive(written) || toleratesDoubt(reply)) {
                    PeerReply answer = accepted(promised, written);
                    send(answer, answer instanceof PeerReply.Accepted && isHidden(accept.key(), written), reply);
                }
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
                            id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
                case WriteOutcome.Stored held
                when lacksLease || Cell.compare(held.cell(), accept.cell()) != 0 ->
                    new PeerReply.BallotRejected(id, epoch, held.cell().version());
                case WriteOutcome.Stored ignored ->
                    switch (promise) {
                        case PromiseOutcome.Recorded stored -> {
                            promiseBound.checkCovers(highestBallot(accept));
                            yield new PeerReply.Accepted(id, epoch);
                        }
                        case PromiseOutcome.Refused refused ->
                            new PeerReply.Refused(
                                    id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
                    };
            };
        }
    }
}
