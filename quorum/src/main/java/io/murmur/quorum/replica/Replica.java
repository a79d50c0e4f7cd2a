package io.murmur.quorum.replica;

import io.murmur.cluster.Hints;
import io.murmur.cluster.Promises;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.cluster.Uses;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Clock;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An owner's side: writes and reads on behalf of coordinators, its own node's and others'; and a stand-in's, which keeps hints. Answers a
 * write only when the storage has said that it is durable (invariant 1), and refuses by name what it must not do.
 *
 * <p>It serves only who sees the partition as it does itself: a request carries the epoch {@link Ring#since since} which its coordinator
 * has known the partition to be so. One of an older epoch is refused, since its quorums need not meet those of today (invariant 7). One of
 * a newer epoch waits for that ring, which is asked of the sender.
 *
 * <p>To atomic operations it is an acceptor of CASPaxos (Rystsov 2018) whose accepted state is the cell that it holds: {@link CasAcceptor} has
 * what it has promised. What is promised and what is settled is judged when a request comes, and the storage's log keeps that order: a
 * promise is answered with what is held once all writes that came before it have taken effect.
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
    private final CasAcceptor ballots;
    private final RecentWrites recentWrites;
    private final QuorumSettings settings;
    private final QuorumCounters counters;

    /**
     * @param greatestTimestamp the greatest timestamp that the storage has ever held or promised
     * @param greatestPromise the greatest timestamp of a ballot that this node has ever promised
     */
    public Replica(
            QuorumEnvironment environment,
            QuorumSettings settings,
            HybridClock hybridClock,
            QuorumCounters counters,
            long greatestTimestamp,
            long greatestPromise) {
        this.self = environment.self();
        this.clock = environment.clock();
        this.storage = environment.storage();
        this.ring = environment.ring();
        this.hints = environment.hints();
        this.parked = new ParkedRequests(environment.timers(), counters);
        this.decisionPause = new DecisionPause(storage, environment.timers(), this::serveParked);
        this.hybridClock = hybridClock;
        this.ballots = new CasAcceptor(hybridClock, storage, greatestTimestamp, greatestPromise);
        this.recentWrites = new RecentWrites(clock, settings.maxClockDrift(), greatestTimestamp);
        this.settings = settings;
        this.counters = counters;
    }

    /**
     * Does what is asked and answers once, unless the deadline has passed: nobody waits for the answer then.
     *
     * @param from whose coordinator asks
     */
    public void handle(NodeId from, PeerRequest request, Consumer<PeerReply> reply) {
        handle(from, request, clock.monotonicNanos(), reply);
    }

    /** The same for one of many requests that have come just now. */
    void handle(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        long leftNanos = request.deadlineNanos() - arrivedNanos;
        if (leftNanos <= 0) {
            counters.countExpiredRequest();
            return;
        }
        // Read once, and what it admits is handed to the storage before this returns. So when a later task on this
        // thread finds a newer
        // ring, every write that was accepted by an older one has been called, and Storage.settled covers it: whoever
        // catches up from here
        // misses none (see RingSteps).
        Ring now = ring.current();
        String name = ClearMark.cacheOf(request.key().cache());
        // The coordinator may have received the ring with a new database before this node.
        CacheSettings cache = settings.caches().getOrUnusedDatabase(name);
        if (ClearMark.isKey(request.key()) && cache == null) {
            cache = settings.caches().getToClear(name);
        }
        long since = now.since(now.partitionOf(request.key().slot()));
        boolean isOfNewerRing = cache != null && request.epoch() > since;
        if (isOfNewerRing) {
            ring.newerAt(from);
        }
        if (isOfNewerRing || decisionPause.delays(request)) {
            if (!parked.park(new ParkedRequests.Waiting(from, request, reply), leftNanos)) {
                counters.countReplicaRefusal();
                Failure full = new Failure.Overloaded(
                        "too much waits for " + (isOfNewerRing ? "the ring of epoch " + request.epoch() : "a backup"));
                reply.accept(new PeerReply.Refused(request.id(), now.epoch(), full));
            }
            return;
        }
        Failure refusal = refusal(request, now, since, cache);
        if (refusal != null || cache == null) {
            counters.countReplicaRefusal();
            Failure why = refusal != null
                    ? refusal
                    : QuorumFailures.unknownCache(request.key().cache());
            reply.accept(new PeerReply.Refused(request.id(), now.epoch(), why));
            return;
        }
        long id = request.id();
        long epoch = now.epoch();
        boolean hasCaughtUp = hasCaughtUp(now, now.partitionOf(request.key().slot()), cache.replicas());
        switch (request) {
            case PeerRequest.Write write -> {
                Version version = write.cell().version();
                hybridClock.observe(version);
                boolean isClear = ClearMark.isKey(write.key());
                Version promised = isClear ? notCleared(write, arrivedNanos) : ballots.outbidding(write.key(), version);
                boolean mayBeMissed = ballots.mayHaveGone(write.key(), version);
                if (promised != null || ClearMark.isEviction(write.key(), version)) {
                    ballots.writing(write.key(), version);
                }
                ballots.came(write.key(), version);
                storage.write(write.key(), write.cell(), isClear ? Durability.FSYNC : cache.durability(), outcome -> {
                    if (outcome instanceof WriteOutcome.Refused refused && refused.fault() == StorageFault.DISK_FULL) {
                        orHeldAlready(
                                write,
                                refused,
                                held -> reply.accept(written(epoch, write, held, promised, mayBeMissed, arrivedNanos)));
                    } else {
                        reply.accept(written(epoch, write, outcome, promised, mayBeMissed, arrivedNanos));
                    }
                });
            }
            case PeerRequest.Hint hint -> {
                hybridClock.observe(hint.cell().version());
                hints.keep(hint.target(), hint.key(), hint.cell(), kept -> reply.accept(kept(id, epoch, kept)));
            }
            case PeerRequest.Read read ->
                read(
                        read.key(),
                        read.isUse(),
                        outcome -> reply.accept(cell(id, epoch, read.key(), shown(outcome, hasCaughtUp))));
            case PeerRequest.ReadDigest read ->
                read(
                        read.key(),
                        read.isUse(),
                        outcome -> reply.accept(digest(id, epoch, read.key(), shown(outcome, hasCaughtUp))));
            case PeerRequest.Prepare prepare -> prepare(prepare, epoch, hasCaughtUp, reply);
            case PeerRequest.Accept accept -> accept(accept, epoch, arrivedNanos, reply);
        }
    }

    /** Returns this replica's promises, for code that writes cells to the storage without going through it. */
    public Promises promises() {
        return new Promises() {
            @Override
            public long timestamp() {
                return ballots.timestamp();
            }

            @Override
            public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> then) {
                ballots.raiseFloor(firstSlot, lastSlot, timestamp, then);
            }

            @Override
            public void writing(Key key, Version version) {
                ballots.writing(key, version);
                ballots.came(key, version);
                recentWrites.passing(key, version);
            }
        };
    }

    public DecisionPause decisionPause() {
        return decisionPause;
    }

    /** See {@link Storage#readAtOnce}. */
    public ReadOutcome.@Nullable Found readAtOnce(Key key, boolean isUse) {
        Uses.Used before = isUse ? null : storage.uses().of(key);
        ReadOutcome.Found found = storage.readAtOnce(key);
        if (before != null) {
            storage.uses().set(before);
        }
        return found;
    }

    /** Returns whether an atomic operation under way may miss a cell that is held. */
    public boolean isUnsettled(Key key, Cell held) {
        return ballots.standing(key, held) == PeerReply.Standing.UNSETTLED;
    }

    private void read(Key key, boolean isUse, Consumer<ReadOutcome> then) {
        if (isUse) {
            storage.read(key, then);
            return;
        }
        Uses.Used before = storage.uses().of(key);
        storage.read(key, outcome -> {
            storage.uses().set(before);
            then.accept(outcome);
        });
    }

    /**
     * What has come here that a clear is not above, and that may have been there before it began; null when it is above all. To be above in the next
     * round, however fast more comes, it is told to go as far ahead as it has been under way.
     */
    private @Nullable Version notCleared(PeerRequest.Write clear, long arrivedNanos) {
        if (ClearMark.isEviction(clear.key(), clear.cell().version())) {
            return null;
        }
        Version greatest = ballots.above(clear.key(), clear.cell().version());
        if (greatest == null || clear.origin() == null) {
            return greatest;
        }
        long underWayMillis = (arrivedNanos - clear.origin().sinceNanos()) / 1_000_000;
        return greatest.later(Math.clamp(underWayMillis, 0, hybridClock.mostApartMillis() / 8));
    }

    private void prepare(PeerRequest.Prepare prepare, long epoch, boolean hasCaughtUp, Consumer<PeerReply> reply) {
        Key key = prepare.key();
        hybridClock.observe(prepare.ballot());
        ballots.came(key, prepare.ballot());
        Version greater = ballots.prepare(key, prepare.ballot(), prepare.id());
        if (greater != null) {
            counters.countRejectedBallot();
            reply.accept(new PeerReply.BallotRejected(prepare.id(), epoch, greater));
            return;
        }
        storage.promise(prepare.ballot().timestamp(), outcome -> {
            switch (outcome) {
                case PromiseOutcome.Kept ignored ->
                    storage.read(key, found -> reply.accept(promised(prepare, epoch, shown(found, hasCaughtUp))));
                case PromiseOutcome.Refused refused ->
                    reply.accept(new PeerReply.Refused(
                            prepare.id(), epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE)));
            }
        });
    }

    private PeerReply promised(PeerRequest.Prepare prepare, long epoch, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Found found -> {
                List<PeerReply.Done> done = new ArrayList<>();
                List<Version> forgotten = new ArrayList<>();
                if (found.cell() != null) {
                    ballots.recall(prepare.key(), found.cell().version(), prepare.operations(), done, forgotten);
                }
                yield new PeerReply.Promised(
                        prepare.id(),
                        epoch,
                        found.cell(),
                        ballots.standing(prepare.key(), found.cell()) == PeerReply.Standing.SETTLED,
                        ballots.links(prepare.key(), prepare.since()),
                        done,
                        forgotten,
                        history(prepare, found.cell()));
            }
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(
                        prepare.id(), epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private PeerReply.History history(PeerRequest.Prepare prepare, @Nullable Cell held) {
        Key key = prepare.key();
        long forgotten = Math.max(recentWrites.forgottenTimestamp(), ballots.floor(key.slot()));
        List<Version> retried = new ArrayList<>();
        for (Origin operation : prepare.operations()) {
            if (operation.again() && CasAcceptor.lowestBallot(operation.version()) > forgotten) {
                retried.add(operation.version());
            }
        }
        if (retried.isEmpty()) {
            return PeerReply.History.NONE;
        }
        long since = CasAcceptor.lowestBallot(Collections.min(retried));
        RecentWrites.Arrivals arrivals = recentWrites.arrivals(key, clearMarkOf(key), since);
        KeyHistory history =
                new KeyHistory(held == null ? null : held.version(), arrivals, ballots.linksSince(key, since));
        return history.report(retried, prepare.ballot());
    }

    private void accept(PeerRequest.Accept accept, long epoch, long arrivedNanos, Consumer<PeerReply> reply) {
        Version version = accept.cell().version();
        hybridClock.observe(version);
        Version next = accept.next();
        ballots.came(accept.key(), next == null ? version : next);
        // Whoever is told that it was outbid takes it that the cell is not here and never was. When the request has
        // come before, and was let
        // through, that is not so: then the answer to that one has to do.
        Consumer<PeerReply> told = ballots.wasLetThrough(accept.key(), version)
                ? answer -> {
                    if (!(answer instanceof PeerReply.BallotRejected)) {
                        reply.accept(answer);
                    }
                }
                : reply;
        Version greater = ballots.knowsOtherwise(accept.key(), accept.links().get(0))
                ? version
                : ballots.accept(accept.key(), version, next, accept.id());
        ballots.link(accept.key(), accept.links(), greater == null ? version : null);
        if (greater != null) {
            counters.countRejectedBallot();
            told.accept(new PeerReply.BallotRejected(accept.id(), epoch, greater));
            return;
        }
        AcceptedCell acceptance = new AcceptedCell(accept, epoch, arrivedNanos, told);
        if (next == null) {
            acceptance.promised(new PromiseOutcome.Kept());
        } else {
            hybridClock.observe(next);
            storage.promise(next.timestamp(), acceptance::promised);
        }
        storage.write(accept.key(), accept.cell(), Durability.FSYNC, acceptance::written);
    }

    /** Serves or refuses what has waited for a newer ring or for the end of a pause, unless it has to wait longer. */
    public void serveParked() {
        for (ParkedRequests.Waiting waiting : parked.release()) {
            handle(waiting.from(), waiting.request(), waiting.reply());
        }
    }

    private @Nullable Failure refusal(PeerRequest request, Ring now, long since, @Nullable CacheSettings cache) {
        if (cache == null) {
            return QuorumFailures.unknownCache(request.key().cache());
        }
        if (request.epoch() != since || !isForThisNode(request, now, cache)) {
            return new Failure.StaleRing(now.epoch(), Failure.Effect.NONE);
        }
        return switch (request) {
            case PeerRequest.Write write -> drift(write.cell().version());
            case PeerRequest.Hint hint -> drift(hint.cell().version());
            case PeerRequest.Read ignored -> null;
            case PeerRequest.ReadDigest ignored -> null;
            case PeerRequest.Prepare prepare -> drift(prepare.ballot());
            case PeerRequest.Accept accept ->
                drift(accept.next() == null ? accept.cell().version() : accept.next());
        };
    }

    /**
     * Owners are asked for their own copies. For an owner only who is none stands in: a hint on an owner would count one node twice, and
     * one for this node itself would never be handed over.
     */
    private boolean isForThisNode(PeerRequest request, Ring now, CacheSettings cache) {
        int partition = now.partitionOf(request.key().slot());
        boolean owns = now.isOwner(self, partition, cache.replicas());
        return request instanceof PeerRequest.Hint hint
                ? !owns && now.isOwner(hint.target(), partition, cache.replicas())
                : owns;
    }

    private @Nullable Failure drift(Version version) {
        long tooFarAhead = hybridClock.millisTooFarAhead(version);
        return tooFarAhead > 0 ? new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE) : null;
    }

    /**
     * A full disk takes nothing, but the cell may be there: reads repair other owners' stale copies, and need to know only that this one is not
     * stale. What can be read is durable.
     */
    private void orHeldAlready(PeerRequest.Write write, WriteOutcome outcome, Consumer<WriteOutcome> then) {
        storage.read(write.key(), read -> {
            Cell held = read instanceof ReadOutcome.Found found ? found.cell() : null;
            then.accept(held != null && Cell.compare(held, write.cell()) >= 0 ? new WriteOutcome.Held(held) : outcome);
        });
    }

    /**
     * @param promised a greater ballot that had been promised when it came, or null
     * @param mayBeMissed whether one may have been promised before, whose promise has gone since: by an operation of that ballot
     * @param arrivedNanos when it came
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
            case WriteOutcome.Held held -> {
                Version version = held.cell().version();
                ballots.held(write.key(), version);
                if (Cell.compare(held.cell(), write.cell()) == 0) {
                    if (promised == null || recentWrites.hasCounted(write.key(), version)) {
                        recentWrites.won(write.key(), version, write.origin(), true, arrivedNanos);
                        yield new PeerReply.WriteReply(id, epoch, null);
                    }
                    recentWrites.won(write.key(), version, write.origin(), false, arrivedNanos);
                    yield new PeerReply.BallotRejected(id, epoch, promised);
                }
                if (write.origin() == null) {
                    recentWrites.supersededCopy(write.key(), write.cell().version(), arrivedNanos);
                }
                // What stands for the forgotten dead is held by nobody.
                boolean mayHideIt = promised != null || mayBeMissed || version.isOfNobody();
                // Two clients have chosen the same version: what is remembered is of the other's write.
                boolean isAnothers = version.equals(write.cell().version());
                PeerReply recalled = isAnothers ? null : recalled(write, epoch, mayHideIt);
                if (recalled != null) {
                    yield recalled;
                }
                yield mayHideIt
                        ? new PeerReply.BallotRejected(
                                id, epoch, promised != null && promised.isAfter(version) ? promised : version)
                        : new PeerReply.WriteReply(id, epoch, version);
            }
            case WriteOutcome.Refused refused ->
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
        };
    }

    /**
     * What is to be said of a write that meets a greater cell, when it has been here before or began before that one came; null when it has
     * lost.
     *
     * @param mayHideIt whether an atomic operation may have missed it
     */
    private @Nullable PeerReply recalled(PeerRequest.Write write, long epoch, boolean mayHideIt) {
        Origin origin = write.origin();
        if (origin == null) {
            return null;
        }
        return switch (recentWrites.past(write.key(), write.cell().version(), origin)) {
            case RecentWrites.Past.Counted counted ->
                counted.isOvertaken() && mayHideIt ? null : new PeerReply.WriteReply(write.id(), epoch, null);
            case RecentWrites.Past.Restamped anew -> new PeerReply.Recalled(write.id(), epoch, anew.version());
            case RecentWrites.Past.Forgotten ignored -> new PeerReply.Recalled(write.id(), epoch, null);
            case RecentWrites.Past.Lost ignored ->
                wasCleared(write, origin) ? new PeerReply.WriteReply(write.id(), epoch, null) : null;
        };
    }

    /** Whether a clear has come after the write had begun: then the write may count as done before that, and cleared at once. */
    private boolean wasCleared(PeerRequest.Write write, Origin origin) {
        if (ClearMark.isKey(write.key())) {
            return false;
        }
        return recentWrites.past(clearMarkOf(write.key()), write.cell().version(), origin)
                instanceof RecentWrites.Past.Counted;
    }

    private Key clearMarkOf(Key key) {
        Ring now = ring.current();
        int first = now.firstSlot(now.partitionOf(key.slot()));
        return ClearMark.key(key.cache(), first, first + now.slotsPerPartition() - 1);
    }

    private PeerReply kept(long id, long epoch, boolean kept) {
        if (kept) {
            counters.countStoredHint();
            return new PeerReply.HintStored(id, epoch);
        }
        counters.countRefusedHint();
        return new PeerReply.Refused(id, epoch, new Failure.Overloaded("a stand-in's hints"));
    }

    private boolean hasCaughtUp(Ring now, int partition, int replicas) {
        Transition transition = now.transition();
        return now.owners(partition, replicas).contains(self)
                || (transition != null && transition.synced().contains(self));
    }

    /**
     * Who is to become an owner may have been one before, and hold what was deleted since; and the owners may have forgotten the deletion
     * (invariant 5), so that nobody would say that it is older. Until it has caught up, it shows nothing that is as old as that. Nothing is
     * missed by it: whatever was acknowledged, the owners have.
     */
    private ReadOutcome shown(ReadOutcome outcome, boolean hasCaughtUp) {
        if (hasCaughtUp || !(outcome instanceof ReadOutcome.Found found) || found.cell() == null) {
            return outcome;
        }
        long oldMillis = clock.wallMillis()
                - settings.forgottenAfter()
                        .minus(settings.maxClockDrift().multipliedBy(2))
                        .toMillis();
        return found.cell().version().wallMillis() > oldMillis ? outcome : ReadOutcome.Found.NOTHING;
    }

    private PeerReply cell(long id, long epoch, Key key, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Found found ->
                new PeerReply.ReadReply(id, epoch, found.cell(), ballots.standing(key, found.cell()));
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private PeerReply digest(long id, long epoch, Key key, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Found found -> {
                Cell cell = found.cell();
                yield new PeerReply.DigestReply(
                        id, epoch, cell == null ? null : Digest.of(cell), ballots.standing(key, cell));
            }
            case ReadOutcome.Refused refused ->
                new PeerReply.Refused(id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.NONE));
        };
    }

    private static Failure failure(StorageFault fault, String detail, Failure.Effect effect) {
        return switch (fault) {
            case OVERLOADED -> new Failure.Overloaded("a replica's storage: " + detail);
            case DISK_FULL, DAMAGED, STOPPED -> new Failure.StorageFailed(detail, effect);
        };
    }

    /** Answers an accept request once both its cell and the promise of the next ballot are durable. */
    private final class AcceptedCell {
        private final PeerRequest.Accept accept;
        private final long epoch;
        private final long arrivedNanos;
        private final Consumer<PeerReply> reply;
        private @Nullable PromiseOutcome promised;
        private @Nullable WriteOutcome written;

        /** @param arrivedNanos when the request came, on the monotonic clock */
        AcceptedCell(PeerRequest.Accept accept, long epoch, long arrivedNanos, Consumer<PeerReply> reply) {
            this.accept = accept;
            this.epoch = epoch;
            this.arrivedNanos = arrivedNanos;
            this.reply = reply;
        }

        void promised(PromiseOutcome outcome) {
            promised = outcome;
            answer();
        }

        void written(WriteOutcome outcome) {
            written = outcome;
            if (outcome instanceof WriteOutcome.Held held) {
                Version version = held.cell().version();
                ballots.held(accept.key(), version);
                if (version.equals(accept.cell().version())) {
                    recentWrites.won(accept.key(), version, null, true, arrivedNanos);
                }
            }
            answer();
        }

        private void answer() {
            if (promised != null && written != null) {
                if (isForGood(written)) {
                    reply.accept(accepted(promised, written));
                }
            }
        }

        /**
         * Unless a greater cell that came later is held, which may have been made of this one: then nothing is told, and the coordinator
         * is in doubt.
         */
        private boolean isForGood(WriteOutcome write) {
            return !(write instanceof WriteOutcome.Held held)
                    || !held.mayBeLater()
                    || Cell.compare(held.cell(), accept.cell()) == 0;
        }

        private PeerReply accepted(PromiseOutcome promise, WriteOutcome write) {
            long id = accept.id();
            return switch (write) {
                case WriteOutcome.Refused refused ->
                    new PeerReply.Refused(
                            id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
                case WriteOutcome.Held held
                when Cell.compare(held.cell(), accept.cell()) != 0 ->
                    new PeerReply.BallotRejected(id, epoch, held.cell().version());
                case WriteOutcome.Held ignored ->
                    switch (promise) {
                        case PromiseOutcome.Kept kept -> new PeerReply.Accepted(id, epoch);
                        case PromiseOutcome.Refused refused ->
                            new PeerReply.Refused(
                                    id, epoch, failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
                    };
            };
        }
    }
}
