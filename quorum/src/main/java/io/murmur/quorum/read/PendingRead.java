package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.quorum.replica.Replica;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.timing.WaitCause;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One round of a read. Requests the cell from the nearest replica, and digests from as many others as the level
 * requires, like Cassandra's digest reads.
 *
 * <p>If the digests match, the read completes. Otherwise it fetches the cells that may be newer, and starts or joins a
 * {@link ReadRepair}. Stale replicas that the level does not need are repaired in the background.
 *
 * <p>If the level needs one digest, a {@linkplain HeldLeases read lease} may stand in for that reply.
 *
 * <p>A replica that rejects the read is replaced immediately. If one is slow, {@link HedgedRead} contacts
 * another. Any set of replies that meets the level suffices.
 *
 * <p>When the ring changes, the read restarts with its original deadline. If a replica reports a ring that this node
 * does not have yet, the read waits for that ring until the deadline.
 */
final class PendingRead extends QuorumRound {

    /**
     * One in this many reads that had to ask further replicas for a settled copy also rewrites the cell, which settles
     * it on all replicas. After a node has joined, reads of hot keys thus soon need only one round trip again, while a
     * scan that reads each key once causes few writes.
     */
    private static final int READS_PER_REWRITE = 16;

    /**
     * How long beyond the usual latency a read waits for a settled copy before it falls back to Paxos, which usually
     * writes.
     */
    private static final Duration MIN_FALLBACK_DELAY = Duration.ofMillis(10);

    private final ReadCall call;
    private final ReplicaChoice choice;
    private final ReadResponses responses = new ReadResponses();
    private final long startedNanos;
    private long lastReplyNanos;
    private int cellRequested;

    /**
     * The peers that have held their cell since before the start of the {@link SnapshotRead} that this read is a part
     * of.
     */
    private int heldAtStart;

    /** The peer that is asked only if the key's lease turns out not to match the nearest replica's cell. */
    private int deferred;

    /**
     * The replica for whose reply a lease stands. It does not count as contacted, so eviction reports the read to it.
     */
    private int leased;

    private HeldLeases.@Nullable Request leaseRequest;
    private boolean hasMismatch;
    private @Nullable Timer timer;
    private @Nullable HedgedRead hedge;

    /** Limits the wait for settled copies; null unless this read has requested them. */
    private @Nullable Timer paxosFallback;

    PendingRead(ReadCall call, ReplicaChoice choice, long nowNanos) {
        super(
                call.context(),
                call.plan(),
                call.level(),
                choice.alive(),
                call.context().calls().nextId());
        this.call = call;
        this.choice = choice;
        this.startedNanos = nowNanos;
        this.lastReplyNanos = nowNanos;
    }

    void start() {
        if (cannotSucceed()
                && context().plans().scheduleLivenessRetry(call.deadlineNanos(), plan(), possible(), this::startAgain)
                        != null) {
            trace();
            return;
        }
        if (call.hasTrace()) {
            trace().recordUnreachable(plan(), failed());
        }
        long remainingNanos = call.deadlineNanos() - startedNanos;
        if (cannotSucceed() || remainingNanos <= 0) {
            fail(cannotSucceed() ? unavailable(possible()) : Failure.Timeout.notStarted(rule().required(0, plan())));
            return;
        }
        call.shared().hedgeLimiter().recordRequest();
        int first = firstOf(choice.targets());
        Reason reason = call.hasTrace() ? trace().reason() : Reason.LEVEL;
        int peers = choice.targets() & ~first;
        if (!call.mayUseLease() || Integer.bitCount(peers) != 1 || (choice.targets() & ~plan().region(0)) != 0) {
            requestDigests(peers, reason);
        } else {
            startWithLeases(peers);
        }
        if (first != plan().localMask() || !tryReadFromMemory()) {
            requestCells(first, reason);
        }
        if (!isClosed()) {
            open();
            if (choice.hedgeNanos() < remainingNanos) {
                choice.watch(this);
            } else {
                timer = context().timers().after(remainingNanos, this::scheduleResendOrExpiry);
            }
        }
    }

    private void startAgain() {
        if (isOutdated()) {
            call.reroute();
        } else {
            call.start(context().now());
        }
    }

    /**
     * Takes the local cell directly from memory, unless the replica would reject or delay a request for it. Returns
     * whether it did.
     */
    private boolean tryReadFromMemory() {
        Replica replica = context().replica();
        ReadOutcome.Found found =
                call.hasTrace() || isOutdated() ? null : replica.readFromMemory(call.key(), call.countsAsAccess());
        if (found != null) {
            cellRequested = plan().localMask();
            markContacted(cellRequested);
            acknowledge(cellRequested);
            responses.addCell(plan().self(), found.cell(), replica.settledState(call.key(), found.cell()));
            resolveDeferred();
            advance();
        }
        return found != null;
    }

    void requestCells(int replicas, Reason reason) {
        request(replicas, false, reason);
        cellRequested |= replicas;
    }

    private void requestDigests(int replicas, Reason reason) {
        request(replicas, true, reason);
    }

    private void request(int replicas, boolean isDigest, Reason reason) {
        if (replicas == 0) {
            return;
        }
        PeerRequest request = call.request(id(), isDigest, needsChangeTime(replicas));
        if (reason != Reason.LEVEL
                || (replicas == plan().localMask() && context().replica().isBlockedByLock(request))) {
            trace();
        }
        send(replicas, request, reason);
    }

    /** A change time also updates this node's record of the replica's uptime, which later multi-key reads need. */
    private boolean needsChangeTime(int replicas) {
        return replicas != plan().localMask() && (call.snapshot() != null || !choice.isShared());
    }

    /** Returns the nearest of these replicas. */
    private int firstOf(int replicas) {
        for (int index : choice.nearest()) {
            if ((replicas & (1 << index)) != 0) {
                return 1 << index;
            }
        }
        throw new IllegalStateException("no replica was selected for the read");
    }

    /** Returns the replicas that could replace the awaited ones. */
    int spareReplicas() {
        return replacements(replied());
    }

    private int replacements(int counted) {
        return rule().additionalReplicas(counted, possible() & ~contacted(), choice.nearest(), plan());
    }

    /** Returns the replicas that have replied to all requests of this read. */
    private int replied() {
        return acknowledged() & (responses.cellsKnown() | ~cellRequested);
    }

    // ---- read leases

    private HeldLeases leases() {
        return context().replica().heldLeases();
    }

    private void startWithLeases(int peer) {
        if (call.countsAsAccess()) {
            leases().onRead(call.key());
        }
        if (leases().mayHaveLease(call.key())) {
            deferred = peer;
        } else {
            requestDigestAndLease(peer);
        }
    }

    private void requestDigestAndLease(int peer) {
        leaseRequest = leases().ask(call.key());
        send(
                peer,
                call.digestRequest(id(), needsChangeTime(peer), leaseRequest == null ? null : leaseRequest.ask()),
                call.hasTrace() ? trace().reason() : Reason.LEVEL);
    }

    /** Uses the lease or asks the deferred peer, because the nearest replica has replied or is overdue. */
    private void resolveDeferred() {
        int peer = deferred & ~contacted();
        deferred = 0;
        if (peer != 0 && !tryUseLease()) {
            requestDigestAndLease(peer);
        }
    }

    /** Counts the key's lease as its grantor's reply, if it is on the cell that has been read. */
    private boolean tryUseLease() {
        Cell cell = responses.newest();
        // Only the grantor knows whether a promise has made an expired cell unsettled.
        HeldLeases.Lease lease =
                responses.cellsKnown() == 0 || call.needsSettled(cell) ? null : leases().find(call.key(), cell);
        int index = lease == null ? -1 : plan().indexOf(lease.grantor());
        if (lease == null || index < 0 || (contacted() & (1 << index)) != 0) {
            return false;
        }
        leased = 1 << index;
        acknowledge(leased);
        responses.addEqual(index, SettledState.FORGOTTEN);
        SnapshotRead snapshot = call.snapshot();
        heldAtStart |= snapshot != null && snapshot.wasHeldLocallyAtStart(lease.sinceNanos()) ? leased : 0;
        if (call.hasTrace()) {
            trace().recordLease(lease.grantor());
        }
        return true;
    }

    // ---- tracing, which starts only when the read is slow or needs more than its first requests

    @Override
    protected TraceRecorder trace() {
        return call.trace();
    }

    @Override
    protected void transmit(NodeId node, PeerRequest request, Reason reason) {
        if (call.hasTrace()) {
            super.transmit(node, request, reason);
        } else {
            context().channels().send(node, request);
        }
    }

    @Override
    protected void recordReply(NodeId from, PeerReply reply, long nowNanos) {
        if (call.hasTrace() || reply instanceof PeerReply.Refused || context().isSlow(nowNanos - startedNanos)) {
            super.recordReply(from, reply, nowNanos);
        } else {
            call.waits().addWait(awaitsDisk() ? WaitCause.DISK : WaitCause.REPLICA, lastReplyNanos, nowNanos);
        }
        lastReplyNanos = nowNanos;
    }

    private boolean awaitsDisk() {
        return (awaited() & plan().localMask()) != 0;
    }

    /** Adds the steps so far to a new trace. All replies get the time of the latest one. */
    void recordSteps(TraceRecorder trace) {
        trace.recordUnreachable(plan(), failed());
        for (int replicas : new int[] {contacted() & ~cellRequested, cellRequested}) {
            for (int left = replicas; left != 0; left &= left - 1) {
                int index = Integer.numberOfTrailingZeros(left);
                boolean isDigest = replicas != cellRequested;
                trace.recordRequest(plan().node(index), call.request(id(), isDigest, false), Reason.LEVEL);
                if (responses.hasReplied(index)) {
                    StepResponse.Plain found = isDigest ? StepResponse.Plain.DIGEST : StepResponse.Plain.CELL;
                    trace.completeLastStep(
                            (responses.absent() & (1 << index)) != 0 ? StepResponse.Plain.NOTHING : found,
                            lastReplyNanos);
                }
            }
        }
        if (leased != 0) {
            trace.recordLease(plan().node(Integer.numberOfTrailingZeros(leased)));
        }
        if (awaitsDisk()) {
            trace.startLocalWait(WaitCause.DISK);
        }
    }

    // ---- replies

    @Override
    protected void receive(int index, PeerReply reply) {
        switch (reply) {
            case PeerReply.ReadReply it -> {
                count(index, it.changeTime());
                responses.addCell(index, it.cell(), it.settledState());
                resolveDeferred();
            }
            case PeerReply.DigestReply it
            when !responses.hasReplied(index) || ((acknowledged() | cellRequested) & (1 << index)) == 0 -> {
                count(index, it.changeTime());
                responses.addDigest(index, it.digest(), it.settledState());
                if (leaseRequest != null) {
                    leases().onReply(
                                    plan().node(index),
                                    call.key(),
                                    leaseRequest,
                                    it,
                                    context().replica().uptimeNanos());
                }
            }
            case PeerReply.Refused it
            when (responses.cellsKnown() & (1 << index)) == 0 -> {
                reset(1 << index);
                markFailed(1 << index);
                recordRejection(it.failure());
                resolveDeferred();
                requestCells(replacements(contacted() & ~failed()), Reason.REPLACEMENT);
            }
            default -> {}
        }
        advance();
    }

    private void count(int index, @Nullable ChangeTime time) {
        recordLatencies(awaited() & (1 << index), lastReplyNanos);
        acknowledge(1 << index);
        SnapshotRead snapshot = call.snapshot();
        heldAtStart &= ~(1 << index);
        if (snapshot != null && snapshot.wasHeldAtStart(plan().node(index), time)) {
            heldAtStart |= 1 << index;
        }
    }

    /** Records the duration of the read so far as the latency of these peers, if they received its first requests. */
    private void recordLatencies(int replicas, long nowNanos) {
        for (int left = replicas & choice.targets() & ~plan().localMask(); left != 0; left &= left - 1) {
            NodeId peer = plan().node(Integer.numberOfTrailingZeros(left));
            context().plans().latency(peer).record(nowNanos - startedNanos);
        }
    }

    @Override
    public void ringChanged() {
        if (isOutdated()) {
            close();
            call.reroute();
        } else {
            advance();
        }
    }

    private void advance() {
        switch (outcome()) {
            case PENDING -> {}
            case MET -> {
                if (responses.cellsKnown() != 0) {
                    decide(responses.newest());
                } else if ((cellRequested & ~failed()) == 0) {
                    requestCells(firstOf(acknowledged()), Reason.REPLACEMENT);
                }
            }
            case RING_CHANGED -> ringChanged();
            case PREEMPTED, FAILED -> {
                close();
                if (rejection() instanceof Failure.Overloaded) {
                    call.retryAfterOverload();
                } else {
                    call.fail(failure());
                }
            }
        }
    }

    private void decide(@Nullable Cell newest) {
        int equal = responses.equal() & acknowledged();
        int older = responses.older() & acknowledged();
        // Unlike a SERIAL read, a majority read also counts a cell whose SettledState is FORGOTTEN.
        int counting = (equal & responses.unsettled()) != 0 && call.isOrderedWithPaxos(newest)
                ? equal & ~responses.unsettled()
                : equal;
        if (responses.hasConflict()) {
            // The prepare phase finds the intact copy, and the accept phase replaces the damaged one.
            close();
            call.readThroughPaxos();
        } else if (!isQuorum(equal & responses.settled()) && call.needsSettled(newest)) {
            readThroughPaxos();
        } else if (isQuorum(counting)) {
            finish(newest, equal, older);
        } else if (isQuorum(equal)) {
            findSettledCopies(counting);
        } else {
            context().counters().add(QuorumCounter.DIGEST_MISMATCHES, hasMismatch ? 0 : 1);
            hasMismatch = true;
            if (!isQuorum(equal | older) || newest == null) {
                requestCells(acknowledged() & ~equal & ~older & ~cellRequested, Reason.DISAGREEMENT);
            } else if (isQuorum(counting | older)) {
                close();
                call.shared()
                        .repairs()
                        .repair(new DigestMismatch(call, newest, counting, older, failed(), rejection()));
            } else {
                close();
                call.readThroughPaxos();
            }
        }
    }

    /**
     * Asks the remaining replicas whether the cell is settled there. This often helps after a ring change, because all
     * cells that a new replica has copied are unsettled on it. Uses Paxos if the remaining replicas cannot complete a
     * quorum or are slow.
     *
     * @param settled the replicas that have reported a settled copy
     */
    private void findSettledCopies(int settled) {
        int remaining = possible() & ~acknowledged();
        if (!isQuorum(settled | remaining)) {
            readThroughPaxos();
        } else if (paxosFallback == null) {
            long delayNanos = context().plans().hedgeDelayNanos(plan(), remaining) + MIN_FALLBACK_DELAY.toNanos();
            paxosFallback = context().timers().after(delayNanos, this::readThroughPaxos);
            requestDigests(remaining & ~contacted(), trace().reason());
        }
    }

    private void readThroughPaxos() {
        close();
        if (call.countsAsAccess()
                && Cell.hasExpired(responses.newest(), context().wallMillis())) {
            context().accessListener().onMiss(call.key(), responses.newest());
        }
        call.readThroughPaxos(responses.newest());
    }

    /**
     * Completes the read with the given cell.
     *
     * @param holders the replicas that hold the cell
     * @param older the replicas that hold an older cell
     */
    private void finish(@Nullable Cell cell, int holders, int older) {
        int outstanding = contacted() & ~failed() & ~replied();
        int others = call.isSampled() ? context().plans().alive(plan()) & ~contacted() : 0;
        close();
        if (cell != null && older != 0) {
            repair(older, context().calls().nextId(), cell, call.deadlineNanos(), Reason.DISAGREEMENT);
        }
        BackgroundReadRepair rest = (outstanding | others) == 0
                ? null
                : new BackgroundReadRepair(call, id(), cell, holders | older, outstanding);
        call.setPath((contacted() & ~plan().localZone()) == 0, leased != 0);
        call.complete(cell, holders, call.wasHeldAtStart(cell, holders, heldAtStart));
        if (paxosFallback != null && context().environment().random().nextInt(READS_PER_REWRITE) == 0) {
            call.rewriteInBackground();
        }
        if (call.countsAsAccess()) {
            context().accessListener().onReplicasRead(call.key(), cell, plan(), contacted() | others);
        }
        if (rest != null) {
            rest.await(others);
        }
    }

    // ---- timeouts

    /** Starts to hedge and to resend, because the first replicas have not replied in time. */
    void onOverdue() {
        resolveDeferred();
        scheduleResendOrExpiry();
        if (spareReplicas() != 0) {
            // If only the local disk is outstanding, hedge later than for a peer.
            long delayNanos = awaited() == plan().localMask()
                    ? context().plans().hedgeDelayNanos(plan(), awaited()) - choice.hedgeNanos()
                    : 0;
            // Record the delay now, so that later reads avoid the slow replicas.
            recordLatencies(awaited(), context().now());
            hedge = new HedgedRead(this, call.shared().hedgeLimiter());
            hedge.start(delayNanos);
        }
    }

    private void scheduleResendOrExpiry() {
        timer = context().times().scheduleResendOrExpiry(trace(), this::resend, this::expire);
    }

    /** Resends outstanding requests with the same id, and contacts replicas that have recovered. */
    private void resend() {
        resolveDeferred();
        scheduleResendOrExpiry();
        // Replicas that were down or rejected the read may succeed now.
        reset(failed() & context().plans().alive(plan()));
        requestDigests(awaited() & ~cellRequested, trace().reason());
        requestCells((awaited() & cellRequested) | spareReplicas(), Reason.REPLACEMENT);
    }

    private void expire() {
        recordLatencies(awaited(), context().now());
        trace().timedOut(Action.CELL, Action.DIGEST);
        fail(failure());
    }

    private Failure failure() {
        Failure rejection = rejection();
        return rejection != null && cannotSucceed()
                ? rejection
                : new Failure.Timeout(
                        rule().counted(replied(), plan()), rule().required(replied(), plan()), Effect.NONE);
    }

    private void fail(Failure failure) {
        close();
        call.fail(failure);
    }

    @Override
    public void close() {
        super.close();
        if (timer != null) {
            timer.cancel();
        } else {
            choice.unwatch(this);
        }
        Timers.cancel(paxosFallback);
        if (hedge != null) {
            hedge.cancel();
        }
    }
}
