package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Blocking read repair: makes the newest cell durable on as many replicas as the level requires <i>before</i> the read
 * returns it. The next quorum read contacts one of them, so quorum reads are monotonic (invariant 3). A replica that
 * rejects the repair is replaced immediately. If the ring changes, the whole read restarts, because its replies are not
 * a quorum of the new ring.
 * <h2>Sharing</h2>
 *
 * <p>Another read of the key that found the same or an older cell joins the repair, and returns the repaired cell once
 * it is durable. This is safe because that read has already seen every write acknowledged before it started. The repair
 * is also sent to that read's replicas, so joining adds no dependency on other nodes. Each read keeps its own deadline
 * and is notified of failures.
 *
 * <p>A read that found a newer cell must not return the older one. Such reads wait and share the next repair, which
 * starts when this one ends or takes too long.
 */
final class ReadRepair extends QuorumRound {

    /** The read that started this repair. Its trace records the repair's requests. */
    private final ReadCall call;

    private final Registry repairs;
    private final Cell merged;
    private final long startedNanos;

    /** Reads that complete with this repair. */
    private final Set<WaitingRead> reads = new LinkedHashSet<>();
    /** Reads that found a newer cell and wait for the next repair. */
    private final Set<WaitingRead> deferredReads = new LinkedHashSet<>();

    private @Nullable Timer joinTimer;

    /** A waiting read and its retry or deadline timer. */
    private final class WaitingRead {
        private final DigestMismatch mismatch;
        private final Timer deadline;

        private WaitingRead(DigestMismatch mismatch) {
            this.mismatch = mismatch;
            this.deadline = context()
                    .times()
                    .scheduleResendOrExpiry(mismatch.call().trace(), () -> retryRead(this), () -> expire(this));
        }
    }

    ReadRepair(Registry repairs, DigestMismatch first) {
        super(
                first.call().context(),
                first.call().plan(),
                first.call().level(),
                ~first.failed(),
                first.call().context().calls().nextId());
        this.repairs = repairs;
        this.call = first.call();

        this.merged = first.cell();
        if (first.rejection() != null) {
            recordRejection(first.rejection());
        }
        this.startedNanos = context().now();
    }

    @Override
    protected TraceRecorder trace() {
        return call.trace();
    }

    void start(DigestMismatch first) {
        open();
        addRead(first);
    }

    /**
     * Returns whether a read may join this repair: the read must have the same epoch and no conflicting cell, and the
     * repair must not appear stuck.
     */
    boolean mayBeJoinedBy(DigestMismatch mismatch) {
        return mismatch.call().plan().epoch() == plan().epoch()
                && !Conflicts.exists(mismatch.cell(), merged)
                && context().now() - startedNanos < repairs.joinWindowNanos;
    }

    void join(DigestMismatch mismatch) {
        if (Cell.compare(mismatch.cell(), merged) <= 0) {
            context().counters().increment(QuorumCounter.REPAIRS_SHARED);
            addRead(mismatch);
            return;
        }
        deferredReads.add(new WaitingRead(mismatch));
        if (joinTimer == null) {
            long usedNanos = context().now() - startedNanos;
            joinTimer = context().timers().after(repairs.joinWindowNanos - usedNanos, this::closeJoinWindow);
        }
    }

    private void addRead(DigestMismatch mismatch) {
        reads.add(new WaitingRead(mismatch));
        int stale = mismatch.stale();
        if (Cell.compare(mismatch.cell(), merged) == 0) {
            acknowledge(mismatch.holders());
        } else {
            stale |= mismatch.holders();
        }
        // These replicas have just replied, so they are alive.
        reset(stale & ~covered());
        send(stale & ~covered(), Reason.DISAGREEMENT);
        advance();
    }

    /** Returns the replicas that hold the cell or have been sent it. */
    private int covered() {
        return contacted() | acknowledged();
    }

    private void send(int stale, Reason reason) {
        // Do not use the first read's deadline: other reads may wait longer.
        repair(stale, id(), merged, startedNanos + repairs.timeoutNanos, reason);
    }

    @Override
    protected void receive(int index, PeerReply reply) {
        switch (reply) {
            // A newer cell also counts: no higher ballot was promised, so later reads and proposers are safe.
            case PeerReply.WriteReply ignored -> acknowledge(1 << index);
            // An atomic operation in flight could miss the cell, which matters only to majority reads.
            case PeerReply.BallotRejected ignored
            when call.isOrderedWithPaxos(null) -> {
                end(ReadCall::readThroughPaxos);
                return;
            }
            case PeerReply.BallotRejected ignored -> acknowledge(1 << index);
            case PeerReply.Refused refused
            when (acknowledged() & (1 << index)) == 0 -> {
                markFailed(1 << index);
                recordRejection(refused.failure());
                int[] nearest = context().plans().nearest(plan());
                send(
                        rule().additionalReplicas(covered() & possible(), ~covered() & possible(), nearest, plan()),
                        Reason.REPLACEMENT);
            }
            default -> {}
        }
        advance();
    }

    @Override
    public void ringChanged() {
        if (isOutdated()) {
            end(ReadCall::reroute);
        } else {
            advance();
        }
    }

    private void advance() {
        switch (outcome()) {
            case PENDING -> {}
            case MET -> end(read -> read.complete(merged, acknowledged(), false));
            case RING_CHANGED -> end(ReadCall::reroute);
            case PREEMPTED, FAILED -> end(this::failOrUsePaxos);
        }
    }

    /**
     * Handles a failed repair. Replicas that are low on disk space reject the repair but still complete a Paxos round,
     * so a linearizable read falls back to Paxos. After an overload, the read is retried. Otherwise it fails.
     */
    private void failOrUsePaxos(ReadCall read) {
        if (rejection() instanceof Failure.StorageFailed && read.isOrderedWithPaxos(null)) {
            read.readThroughPaxos();
        } else if (rejection() instanceof Failure.Overloaded) {
            read.retryAfterOverload();
        } else {
            read.fail(failure());
        }
    }

    private void leave(WaitingRead read) {
        reads.remove(read);
        deferredReads.remove(read);
        if (reads.isEmpty()) {
            end(none -> {});
        }
    }

    /** Restarts a read whose repair is stuck, so that it can use other replicas. */
    private void retryRead(WaitingRead read) {
        leave(read);
        read.mismatch.call().restart(Reason.REPLACEMENT);
    }

    private void expire(WaitingRead read) {
        leave(read);
        ReadCall late = read.mismatch.call();
        late.trace().timedOut(Action.REPAIR);
        late.fail(failure());
    }

    private Failure failure() {
        Failure rejection = rejection();
        return rejection != null && cannotSucceed() ? rejection : timeout(Effect.NONE);
    }

    /** Closes this repair to further reads, and starts the next one for the reads that found a newer cell. */
    private void closeJoinWindow() {
        repairs.close(this, call);
        startDeferredReads();
    }

    private void end(Consumer<ReadCall> completion) {
        close();
        repairs.close(this, call);
        Timers.cancel(joinTimer);
        drain(reads).forEach(mismatch -> completion.accept(mismatch.call()));
        startDeferredReads();
    }

    private void startDeferredReads() {
        // Start with the read that found the newest cell, so that all other reads can share its repair.
        drain(deferredReads)
                .sorted(Comparator.comparing(DigestMismatch::cell, Cell::compare)
                        .reversed())
                .forEach(mismatch -> {
                    if (isOutdated()) {
                        mismatch.call().reroute();
                    } else {
                        repairs.repair(mismatch);
                    }
                });
    }

    private static Stream<DigestMismatch> drain(Collection<WaitingRead> from) {
        List<WaitingRead> drained = List.copyOf(from);
        from.clear();
        drained.forEach(waiting -> waiting.deadline.cancel());
        return drained.stream().map(waiting -> waiting.mismatch);
    }

    /**
     * The blocking repairs that a shard has in flight. Reads of one key at one level share a repair, and reads that
     * found a newer cell wait together for the next one. So the cost of repairing a hot key does not grow with its
     * reads.
     */
    static final class Registry {

        /**
         * Reads may join a repair for the read timeout divided by this number, so a stuck repair cannot block them all.
         */
        private static final int JOIN_WINDOW_DIVISOR = 16;

        /** Identifies a repair. Includes the level, because different levels may need different replicas. */
        private record RepairKey(Key key, Consistency level) {}

        private final Map<RepairKey, ReadRepair> inFlight = new HashMap<>();

        /** Timeout of repair writes, long enough to outlast every read that started before the repair. */
        private final long timeoutNanos;

        private final long joinWindowNanos;

        Registry(long timeoutNanos) {
            this.timeoutNanos = timeoutNanos;
            this.joinWindowNanos = CallTimes.fractionOfRemaining(timeoutNanos, JOIN_WINDOW_DIVISOR);
        }

        /** Starts or joins a repair, which then completes the read. */
        void repair(DigestMismatch mismatch) {
            RepairKey repairKey = repairKey(mismatch.call());
            ReadRepair previous = inFlight.get(repairKey);
            if (previous != null && previous.mayBeJoinedBy(mismatch)) {
                previous.join(mismatch);
            } else {
                ReadRepair first = new ReadRepair(this, mismatch);
                inFlight.put(repairKey, first);
                first.start(mismatch);
            }
        }

        /** Prevents further reads from joining a repair. */
        void close(ReadRepair repair, ReadCall call) {
            inFlight.remove(repairKey(call), repair);
        }

        private static RepairKey repairKey(ReadCall call) {
            return new RepairKey(call.key(), call.level());
        }
    }
}
