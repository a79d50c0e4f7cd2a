package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.Digest;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.legacy.TransactionIntent;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Hints;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.atomic.SnapshotRead;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Serves the reads and writes of local and remote coordinators, and stores hints when this node is a fallback node.
 * Acknowledges a write only once the storage reports it durable (invariant 1).
 *
 * <p>Each request carries the epoch of its partition's {@linkplain Ring#ownershipEpoch last ownership change}. A
 * request with an older epoch is rejected, because its quorum need not intersect current quorums (invariant 7). A
 * request with a newer epoch is parked while that ring is fetched from the sender.
 *
 * <p>Requests for a key that a transaction has locked first wait in {@link KeyLocks}, and then for the key's
 * {@linkplain LeaseGate read leases} and open {@linkplain Votes vote}. This class then serves reads, and passes the
 * other requests to {@link PlainWriteHandler} and {@link PaxosHandler}. Confined to the shard's thread.
 */
public final class Replica {

    private final QuorumEnvironment environment;
    private final PlainWriteHandler writes;
    private final PaxosHandler paxos;
    private final NodeId self;
    private final Clock clock;
    private final HybridClock hybridClock;
    private final Storage storage;
    private final RingSource ring;
    private final Hints hints;
    private final ParkedRequests parked;
    private final CasAcceptor acceptor;
    private final KeyLocks locks;
    private final Votes votes;
    private final VoteHandler voting;
    private final BlindVotes blindVotes;
    private final BackupPause backupPause;
    private final ClearBarriers barriers;
    private final HeldKeys heldKeys = new HeldKeys();
    private final HeldLeases heldLeases;
    private final GrantedLeases grantedLeases;
    private final LeaseGate leaseGate;
    private final RecentWrites recentWrites;
    private final QuorumSettings settings;
    private final Counters<QuorumCounter> counters;
    private @Nullable LastChanges lastChanges;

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
            HeldLeases heldLeases,
            GrantedLeases grantedLeases,
            long greatestTimestamp,
            long greatestPromise) {
        this.self = environment.self();
        this.clock = environment.clock();
        this.storage = environment.storage();
        this.ring = environment.ring();
        this.hints = environment.hints();
        this.heldLeases = heldLeases;
        this.grantedLeases = grantedLeases;
        this.leaseGate = new LeaseGate(grantedLeases);
        this.parked = new ParkedRequests(environment.timers(), counters, settings.bytes(HeapShare.PARKED_REQUESTS));
        this.votes = new Votes(greatestPromise, this::serve, this::onRevealed);
        this.backupPause = new BackupPause(storage, environment.timers(), votes, this::serveParked);
        this.hybridClock = hybridClock;
        this.acceptor = new CasAcceptor(settings, hybridClock, storage, greatestTimestamp, greatestPromise);
        this.locks = new KeyLocks(environment, hybridClock, this::serve);
        acceptor.setVotes(votes::writerOf);
        this.blindVotes = new BlindVotes(environment, acceptor.arrivals(), hybridClock.maxSkewMillis());
        this.recentWrites = new RecentWrites(clock, settings.maxClockDrift(), greatestTimestamp);
        this.settings = settings;
        this.counters = counters;
        this.environment = environment;
        this.barriers = new ClearBarriers(environment, acceptor, recentWrites, this::serveParked);
        this.writes =
                new PlainWriteHandler(environment, hybridClock, acceptor, recentWrites, votes, barriers, leaseGate);
        PromiseBound bound = new PromiseBound(storage, settings.maxClockDrift());
        this.paxos = new PaxosHandler(this, environment, hybridClock, acceptor, recentWrites, bound, counters);
        this.voting = new VoteHandler(this, environment, settings, hybridClock, recentWrites, bound);
    }

    public PaxosHandler paxos() {
        return paxos;
    }

    public VoteHandler voting() {
        return voting;
    }

    Votes votes() {
        return votes;
    }

    /** Returns the read leases that this shard holds as a coordinator. */
    public HeldLeases heldLeases() {
        return heldLeases;
    }

    LeaseGate leaseGate() {
        return leaseGate;
    }

    BlindVotes blindVotes() {
        return blindVotes;
    }

    Counters<QuorumCounter> counters() {
        return counters;
    }

    CasAcceptor acceptor() {
        return acceptor;
    }

    /** Sets the change times of this shard's storage. */
    public void setLastChanges(LastChanges changes) {
        lastChanges = changes;
    }

    /** Returns whether a key is known not to have changed here since a multi-key read started. */
    public boolean isUnchangedSince(SnapshotRead read, Key key) {
        return lastChanges != null && read.wasHeldLocallyAtStart(lastChanges.nanosOf(key));
    }

    /** Returns this node's uptime as multi-key reads measure it, or a time after the start of every such read. */
    public long uptimeNanos() {
        return lastChanges == null ? Long.MAX_VALUE : lastChanges.nowNanos();
    }

    /** A multi-key read must not take a cell that a vote has hidden as current since before that read. */
    private void onRevealed(Key key) {
        if (lastChanges != null) {
            lastChanges.onChange(key);
        }
    }

    boolean isLocked(Key key) {
        return locks.isLocked(key) || votes.on(key) != null;
    }

    boolean isLockedByOther(Key key, Version owner) {
        return locks.isLockedByOther(key, owner);
    }

    boolean isClearing(Key key) {
        return barriers.delays(key);
    }

    void unlock(Version owner, Version committed) {
        locks.unlock(owner, committed);
    }

    /** Serves the requests of one message, whose keys must belong to this shard, and replies over the network. */
    public void handle(NodeId from, List<PeerRequest> requests) {
        prefetch(requests);
        BatchServer replies = new BatchServer(environment, from, requests.size());
        long arrivedNanos = clock.monotonicNanos();
        for (PeerRequest request : requests) {
            handle(from, request, arrivedNanos, replies);
        }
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
    private void handle(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        if (request instanceof PeerRequest.Store) {
            heldLeases.onChange(request.key());
        }
        if (request instanceof PeerRequest.Prepare query && query.isAncestryQuery()) {
            List<PeerReply.AncestryLink> links = acceptor.links(query.key(), query.since());
            reply.accept(new PeerReply.Promised(query.id(), ring.current().epoch(), null, false, links));
        } else if (heldKeys.mustWait(request)) {
            heldKeys.await(request.key(), () -> handle(from, request, reply));
        } else {
            locks.handle(from, request, arrivedNanos, reply);
        }
    }

    /**
     * Delays the requests that would make this replica reject its own node's proposal; see {@link HeldKeys}.
     *
     * @return the task that ends the delay
     */
    public Runnable hold(Key key, Version ballot) {
        return heldKeys.hold(key, ballot);
    }

    /** Returns whether a request that arrives now would probably wait for another operation's lock on its key. */
    public boolean isBlockedByLock(PeerRequest request) {
        boolean isRead = request instanceof PeerRequest.Lookup;
        return heldKeys.mustWait(request)
                || leaseGate.delays(request)
                || votes.blocks(request)
                || (isRead ? locks.hasWaitingWrite(request.key()) : locks.isLocked(request.key()));
    }

    /** Serves the requests of a transaction, whose keys must belong to this shard, and replies over the network. */
    public void handle(NodeId from, TransactionMessage.Requests requests) {
        if (hybridClock.millisTooFarAhead(requests.priority()) <= 0) {
            // Advance the clock. Otherwise this node's new transactions would count as older than a waiting transaction
            // from a node whose clock is ahead.
            hybridClock.observe(requests.priority());
        }
        if (!(Iterables.getFirst(requests.requests(), null) instanceof PeerRequest.Lock first && first.isBlind())) {
            prefetch(requests.requests());
        }
        locks.handle(from, requests);
    }

    /** Renews or releases the locks that a transaction has on this shard. */
    public void handle(NodeId from, TransactionMessage.ChangeLocks change) {
        switch (change.action()) {
            case RENEW -> {
                locks.renew(from, change);
                if (change.transactionId() != null) {
                    voting.renew(change.transactionId());
                }
            }
            case UNLOCK -> locks.unlock(change.owner(), Version.ZERO);
        }
    }

    private void prefetch(List<PeerRequest> requests) {
        if (requests.size() > 1) {
            storage.prefetch(Lists.transform(requests, PeerRequest::key));
        }
    }

    /** Checks the ring and the deadline, and serves a request that waits for no lock. */
    void serve(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        long remainingNanos = request.deadlineNanos() - arrivedNanos;
        if (remainingNanos <= 0) {
            counters.increment(QuorumCounter.EXPIRED_REQUESTS);
            return;
        }
        // Read the ring once, and pass an admitted write to the storage before returning. When a later task on this
        // thread sees a newer ring, Storage.afterPendingWrites then covers every write admitted under an older one, so
        // a node that bootstraps from this one misses none (see RingSteps).
        Ring currentRing = ring.current();
        CacheSettings cache = cacheOf(request.key(), currentRing);
        long partitionEpoch =
                currentRing.ownershipEpoch(currentRing.partitionOf(request.key().slot()));
        boolean isOfNewerRing = cache != null && request.epoch() > partitionEpoch;
        if (isOfNewerRing) {
            ring.fetchNewerFrom(from);
        }
        if (isOfNewerRing || backupPause.delays(request) || barriers.delays(request.key())) {
            if (!parked.park(new ParkedRequests.Waiting(from, request, reply), remainingNanos)) {
                counters.increment(QuorumCounter.REPLICA_REJECTIONS);
                Failure full = new Failure.Overloaded("too many requests are waiting for "
                        + (isOfNewerRing ? "ring epoch " + request.epoch() : "a backup or a clear"));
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
                paxos.recordLinks(accept.key(), accept.links());
            }
            Failure reason = rejection != null
                    ? rejection
                    : QuorumFailures.unknownCache(request.key().cache());
            reply.accept(new PeerReply.Refused(request.id(), currentRing.epoch(), reason));
            return;
        }
        // Every request that has waited for something else passes this check again, in the task that admits it.
        if (leaseGate.delays(request)) {
            leaseGate.await(request, () -> serve(from, request, clock.monotonicNanos(), reply));
            return;
        }
        if (!(request instanceof PeerRequest.Hint) && votes.blocks(request)) {
            if (request instanceof PeerRequest.Lock && votes.isOverdue(request.key())) {
                // The transaction must not keep its other locks, and the other requests of its batch, waiting too.
                Failure inDoubt = Failure.Timeout.of(Failure.Timeout.Cause.LOCKS);
                reply.accept(new PeerReply.Refused(request.id(), currentRing.epoch(), inDoubt));
            } else {
                votes.park(new ParkedRequests.Waiting(from, request, reply));
            }
            return;
        }
        long id = request.id();
        long epoch = currentRing.epoch();
        boolean hasCaughtUp =
                hasCaughtUp(currentRing, currentRing.partitionOf(request.key().slot()), cache);
        switch (request) {
            case PeerRequest.Hint hint -> {
                hybridClock.observe(hint.cell().version());
                hints.store(
                        hint.target(),
                        hint.key(),
                        hint.cell(),
                        isStored -> reply.accept(hintReply(id, epoch, isStored)));
            }
            case PeerRequest.Write write -> writes.write(write, epoch, cache, arrivedNanos, reply);
            case PeerRequest.PrepareClear clear -> {
                PeerReply answer = writes.prepare(clear, epoch);
                votes.afterOpenUnder(clear.key(), () -> reply.accept(answer));
            }
            case PeerRequest.Lock lock
            when lock.isBlind() && blindVotes.isLikelyAllowed(lock.key()) ->
                reply.accept(new PeerReply.Locked(id, epoch));
            case PeerRequest.Lock lock -> paxos.read(lock, epoch, hasCaughtUp, reply);
            case PeerRequest.Lookup lookup -> lookUp(from, lookup, epoch, hasCaughtUp, reply);
            case PeerRequest.Prepare prepare -> paxos.prepare(prepare, epoch, hasCaughtUp, reply);
            case PeerRequest.Accept accept -> paxos.onProposal(from, accept, epoch, cache, arrivedNanos, reply);
        }
    }

    private void serve(ParkedRequests.Waiting waiting) {
        serve(waiting.from(), waiting.request(), clock.monotonicNanos(), waiting.reply());
    }

    private @Nullable CacheSettings cacheOf(Key key, Ring currentRing) {
        String name = RangeTombstone.cacheOf(key.cache());
        // The coordinator may have received the ring that defines a new Redis database before this node has.
        CacheSettings cache = key.cache().equals(Caches.LOCKS)
                ? Caches.locks(currentRing)
                : settings.caches().getOrUnusedDatabase(name);
        return cache == null && RangeTombstone.isKey(key) ? settings.caches().getIncludingClosed(name) : cache;
    }

    /** Returns why this replica cannot vote on a key in its current ring, or null if it can. */
    @Nullable
    Failure voteRejection(NodeId from, Key key, long epoch) {
        Ring currentRing = ring.current();
        CacheSettings cache = RangeTombstone.isKey(key) ? null : cacheOf(key, currentRing);
        int partition = currentRing.partitionOf(key.slot());
        if (cache == null) {
            return QuorumFailures.unknownCache(key.cache());
        }
        if (epoch > currentRing.ownershipEpoch(partition)) {
            ring.fetchNewerFrom(from);
            return new Failure.Overloaded("a replica is waiting for ring epoch " + epoch);
        }
        return epoch == currentRing.ownershipEpoch(partition)
                        && currentRing.isOwner(self, partition, currentRing.replication(cache))
                ? null
                : new Failure.StaleRing(currentRing.epoch(), Effect.NONE);
    }

    private void lookUp(
            NodeId from, PeerRequest.Lookup lookup, long epoch, boolean hasCaughtUp, Consumer<PeerReply> reply) {
        Key key = lookup.key();
        long term = lookup instanceof PeerRequest.ReadDigest it && it.lease() != null && votes.on(key) == null
                ? grantedLeases.grant(from, key, it.lease())
                : LeaseMessage.NO_TERM;
        CellView cached = hasCaughtUp && lookup.countsAsAccess() ? storage.peek(key) : null;
        if (cached != null) {
            reply.accept(replyTo(lookup, epoch, cached, term));
            return;
        }
        read(key, lookup.countsAsAccess(), outcome -> {
            PeerReply answer = switch (hideIfPossiblyPurged(outcome, hasCaughtUp)) {
                case ReadOutcome.Found found -> replyTo(lookup, epoch, found.cell(), term);
                case ReadOutcome.Refused refused -> refusal(lookup, epoch, refused);
            };
            votes.afterVote(lookup, () -> reply.accept(answer));
        });
    }

    private PeerReply replyTo(PeerRequest.Lookup lookup, long epoch, @Nullable CellView cell, long term) {
        SettledState state = settledState(lookup.key(), cell);
        ChangeTime time = lookup.needsChangeTime() && lastChanges != null ? lastChanges.timeOf(lookup.key()) : null;
        return lookup instanceof PeerRequest.Read
                ? new PeerReply.ReadReply(lookup.id(), epoch, cell == null ? null : cell.toCell(), state, time)
                : new PeerReply.DigestReply(
                        lookup.id(), epoch, cell == null ? null : Digest.of(cell), state, time, term);
    }

    static PeerReply refusal(PeerRequest request, long epoch, ReadOutcome.Refused refused) {
        return new PeerReply.Refused(
                request.id(), epoch, QuorumFailures.ofStorage(refused.fault(), refused.detail(), Effect.NONE));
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
            public void afterOpenVotes(IntPredicate slots, Runnable task) {
                votes.afterOpenIn(slots, task);
            }

            @Override
            public void afterAllVotes(IntPredicate slots, Runnable task) {
                votes.afterAllIn(slots, hybridClock.stamp(), task);
            }

            @Override
            public void afterLeasesOfOlderRings(Runnable task) {
                grantedLeases.afterTermsOfOlderRings(task);
            }

            @Override
            public void afterLeasesOn(Key key, Cell cell, Runnable write) {
                if (grantedLeases.delays(key, cell.version())) {
                    grantedLeases.await(List.of(new GrantedLeases.Change(key, cell.version())), write);
                } else {
                    write.run();
                }
            }

            @Override
            public Cell beforeWrite(Key key, Cell cell) {
                leaseGate.onWriteStarted(key, cell.version());
                Cell stored = acceptor.beforeWrite(key, cell);
                acceptor.recordArrival(key, cell.version());
                recentWrites.recordDirectWrite(key, stored);
                barriers.onDirectWrite(key, cell.version());
                votes.onWrite(key, cell.version());
                return stored;
            }

            @Override
            public void afterWrite(Key key, Cell written, Storage.WriteOutcome outcome) {
                leaseGate.onWriteEnded(key);
                // An eviction may hide a cell below the fence, so its proposer must not report success.
                if (acceptor.preemptingFence(key, written) == null) {
                    recentWrites.onDirectWriteEnded(key, written, outcome);
                }
            }
        };
    }

    public BackupPause backupPause() {
        return backupPause;
    }

    /** Reads a key without disk I/O, or returns null if that is not possible; see {@link Storage#readFromMemory}. */
    public ReadOutcome.@Nullable Found readFromMemory(Key key, boolean countsAsAccess) {
        if (mustWait(key)) {
            return null;
        }
        AccessCounters.AccessCount before =
                countsAsAccess ? null : storage.uses().of(key);
        ReadOutcome.Found found = storage.readFromMemory(key);
        if (before != null) {
            storage.uses().set(before);
        }
        return found;
    }

    private boolean mustWait(Key key) {
        return locks.hasWaitingWrite(key)
                || votes.hides(key)
                || heldKeys.hasWaiting(key)
                || barriers.delays(key)
                || grantedLeases.hasWaiting(key);
    }

    /** Returns whether every atomic operation with a higher ballot is certain to see a stored cell here. */
    public SettledState settledState(Key key, @Nullable CellView held) {
        return acceptor.settledState(key, held);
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

    /** See {@link Storage#highestVersion}. */
    public @Nullable Version highestVersion(Key key) {
        return mustWait(key) ? null : storage.highestVersion(key);
    }

    /** Retries all parked requests after a ring change or the end of a pause. A request may be parked again. */
    public void serveParked() {
        parked.release().forEach(this::serve);
    }

    /** Notifies this replica that the node has its first or a newer ring. */
    public void ringChanged() {
        blindVotes.refreshRing();
        serveParked();
        if (!votes.all().isEmpty()) {
            voting.scheduleSweep();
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
            case PeerRequest.Write write
            when TransactionIntent.isIntent(write.cell()) ->
                new Failure.BadRequest("a hint of format 7 holds the intent of a transaction");
            case PeerRequest.Write write -> checkClockDrift(write.cell().version());
            case PeerRequest.Hint hint -> checkClockDrift(hint.cell().version());
            case PeerRequest.PrepareClear clear -> checkClockDrift(clear.version());
            case PeerRequest.Lookup ignored -> null;
            case PeerRequest.Lock ignored -> null;
            case PeerRequest.Prepare prepare -> checkClockDrift(prepare.ballot());
            case PeerRequest.Accept accept -> checkProposal(accept);
        };
    }

    private @Nullable Failure checkProposal(PeerRequest.Accept accept) {
        Version ballot = accept.cell().version();
        if (accept.links().isEmpty() || !accept.links().getFirst().version().equals(ballot)) {
            return new Failure.BadRequest("the ancestry of a proposal must start with its cell");
        }
        if (SmallLists.any(accept.links(), link -> !link.isValid())) {
            return new Failure.BadRequest("each cell in the ancestry of a proposal must be newer than its parent");
        }
        if (accept.next() != null && !accept.next().isAfter(ballot)) {
            return new Failure.BadRequest("the next ballot of a proposal must be higher than its cell's version");
        }
        return checkClockDrift(accept.highestBallot());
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

    @Nullable
    Failure checkClockDrift(Version version) {
        long tooFarAhead = hybridClock.millisTooFarAhead(version);
        return tooFarAhead > 0 ? new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE) : null;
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

    /** Returns whether this node may have partitions with which it has yet to catch up. */
    boolean isBootstrapping() {
        return ring.current().transition() != null;
    }

    ReadOutcome hideIfPossiblyPurged(Key key, ReadOutcome outcome) {
        Ring currentRing = ring.current();
        CacheSettings cache = isBootstrapping() ? cacheOf(key, currentRing) : null;
        return hideIfPossiblyPurged(
                outcome, cache == null || hasCaughtUp(currentRing, currentRing.partitionOf(key.slot()), cache));
    }

    /**
     * Hides old cells while this node is bootstrapping the partition. This node may still hold deleted cells from an
     * earlier ownership, whose tombstones the current owners have purged (invariant 5). Hiding them loses nothing,
     * because the current owners have every acknowledged write.
     */
    ReadOutcome hideIfPossiblyPurged(ReadOutcome outcome, boolean hasCaughtUp) {
        if (hasCaughtUp || !(outcome instanceof ReadOutcome.Found found) || found.cell() == null) {
            return outcome;
        }
        long oldMillis = clock.wallMillis()
                - settings.minPurgeAge()
                        .minus(settings.maxClockDrift().multipliedBy(2))
                        .toMillis();
        return found.cell().version().wallMillis() > oldMillis ? outcome : ReadOutcome.Found.NOTHING;
    }
}
