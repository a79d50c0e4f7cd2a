package io.murmur.quorum.read;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.BatchPlaces;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.plan.LatencyWindow;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads whose cell this node owns and has in memory. They come to what a {@link PendingRead} would, without its timers and its track: at once where one owner is enough, and where
 * two are, by a {@link ReadBatch} with all others that ask the same owner in this turn of the thread.
 */
final class MemoryReads {

    /** With longer keys a batch would be a long message, which others overtake. */
    private static final int MAX_KEY_BYTES = 512;

    private final ReadContext shared;
    private final CallContext context;
    private final Replica replica;

    /** Those that leave at the end of this turn. */
    private final List<ReadBatch> open = new ArrayList<>();

    /** Whom the reads of this turn ask. Partitions with the same owners share their rules. */
    private final IdentityHashMap<QuorumRule, ReadBatch> chosen = new IdentityHashMap<>();

    private boolean isSendDue;

    /** @param cell what this node holds; null for nothing */
    private record Read(
            Key key,
            Level level,
            ReplicaPlan placement,
            long deadlineNanos,
            boolean isUse,
            @Nullable Cell cell,
            Caller caller) {}

    MemoryReads(ReadContext shared, Replica replica) {
        this.shared = shared;
        this.context = shared.context();
        this.replica = replica;
    }

    /** Takes a read over, and returns whether it has: not while the partition moves, and not when an atomic operation has to do with the cell. */
    boolean take(Key key, Level level, ReplicaPlan placement, long deadlineNanos, boolean isUse, Caller caller) {
        boolean isAlone = ReadCall.asksOneAlone(level);
        if (placement.self() < 0 || placement.isJoint() || !(isAlone || mayBeBatched(key, level, placement))) {
            return false;
        }
        ReadOutcome.Found found = replica.readAtOnce(key, isUse);
        if (found == null || GroupLock.of(found.cell()) != null) {
            return false;
        }
        Read read = new Read(key, level, placement, deadlineNanos, isUse, found.cell(), caller);
        if (isAlone) {
            shared.hedgeBudget().earn();
            answer(read, 1 << placement.self());
            return true;
        }
        Cell held = found.cell();
        if (held == null || replica.isUnsettled(key, held)) {
            return false;
        }
        ReadBatch batch = batchFor(read);
        if (batch != null) {
            shared.hedgeBudget().earn();
            batch.add(read, held);
        }
        return batch != null;
    }

    private static boolean mayBeBatched(Key key, Level level, ReplicaPlan placement) {
        return !level.equals(Level.SERIAL)
                && key.bytes().length <= MAX_KEY_BYTES
                && placement.requirement(level).requiredOwners() == 2;
    }

    /** Returns one with room; null when this node and one living owner do not meet the level. */
    private @Nullable ReadBatch batchFor(Read read) {
        ReplicaPlan placement = read.placement();
        QuorumRule rule = placement.requirement(read.level());
        ReadBatch batch = chosen.get(rule);
        if (batch == null || batch.isFull()) {
            int alive = context.plans().alive(placement);
            if (!rule.isMetBy(alive, placement)) {
                return null;
            }
            int others = rule.nearest(alive, context.plans().nearest(placement), placement) & ~(1 << placement.self());
            if (Integer.bitCount(others) != 1) {
                return null;
            }
            batch = openTo(placement.node(Integer.numberOfTrailingZeros(others)));
            // A probe may go to an owner that has stopped, and there are hedges for few reads.
            if (!context.plans().wasProbe()) {
                chosen.put(rule, batch);
            }
        }
        return batch;
    }

    private ReadBatch openTo(NodeId owner) {
        for (ReadBatch batch : open) {
            if (batch.owner.equals(owner) && !batch.isFull()) {
                return batch;
            }
        }
        if (!isSendDue) {
            isSendDue = true;
            context.timers().after(Duration.ZERO, () -> {
                isSendDue = false;
                send();
            });
        }
        ReadBatch batch = new ReadBatch(owner);
        open.add(batch);
        return batch;
    }

    /** Sends the open batches: at the end of the turn, and before a write, which must not overtake them. */
    void send() {
        if (open.isEmpty()) {
            return;
        }
        List<ReadBatch> due = List.copyOf(open);
        open.clear();
        chosen.clear();
        due.forEach(ReadBatch::send);
    }

    /** @param holders the owners that are known to hold its cell */
    private void answer(Read read, int holders) {
        Cell cell = read.cell();
        // Looking at the clock would be a tenth of all this, and only what expires needs it.
        boolean canExpire = cell instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER;
        Cell.Live visible = Cell.visible(cell, canExpire ? context.wallMillis() : 0);
        if (read.isUse()) {
            if (visible == null) {
                context.accessListener().onMiss(read.key(), cell);
            }
            context.countRead(read.key(), visible != null);
            context.accessListener().onReplicasRead(read.key(), visible, read.placement(), holders);
        }
        read.caller()
                .answer(
                        new ClientReply.Value(visible, cell == null ? null : cell.version(), Integer.bitCount(holders)),
                        null);
    }

    /**
     * Reads of locally held cells, for which one message asks one other replica whether it holds the same cells. A read is
     * answered if it does, and in time. Any other read continues as a {@link PendingRead}, as if it had been one from the
     * start. Sets of reads are bit masks over their positions in the batch.
     */
    private final class ReadBatch implements PeerCalls.Asker {

        private final NodeId owner;
        private final long startedNanos;
        private final List<Read> reads = new ArrayList<>();
        private final List<CompareDigests.Read> asked = new ArrayList<>();
        private long id;
        private long lastDeadlineNanos;

        /** Those of which the owner has said nothing. */
        private long unanswered;

        /** Those that have not gone on by themselves. */
        private long kept;

        private @Nullable Timer timer;

        ReadBatch(NodeId owner) {
            this.owner = owner;
            this.startedNanos = context.now();
        }

        boolean isFull() {
            return reads.size() == CompareDigests.MAX_READS;
        }

        /** @param held by this node */
        void add(Read read, Cell held) {
            context.begun();
            unanswered |= 1L << reads.size();
            kept = unanswered;
            reads.add(read);
            asked.add(new CompareDigests.Read(
                    context.calls().nextId(), read.placement().epoch(), read.key(), read.isUse(), Digest.of(held)));
        }

        void send() {
            ReplicaPlan placement = reads.getFirst().placement();
            long hedgeNanos = context.plans().hedgeDelayNanos(placement, 1 << placement.placeOf(owner));
            long shortestNanos = Long.MAX_VALUE;
            long longestNanos = 0;
            for (Read read : reads) {
                long allowedNanos = Math.min(read.deadlineNanos() - startedNanos, shared.timeoutNanos());
                shortestNanos = Math.min(shortestNanos, allowedNanos);
                longestNanos = Math.max(longestNanos, allowedNanos);
            }
            lastDeadlineNanos = startedNanos + longestNanos;
            id = context.calls().open(this);
            boolean isHedgedFirst = hedgeNanos <= shortestNanos;
            after(Math.min(hedgeNanos, shortestNanos), () -> releaseAll(isHedgedFirst));
            long epoch = context.environment().ring().current().epoch();
            context.environment().network().send(owner, new CompareDigests(id, epoch, lastDeadlineNanos, asked));
        }

        private void after(long nanos, Runnable task) {
            timer = context.timers().after(Duration.ofNanos(Math.max(0, nanos)), task);
        }

        /** The owner is late, or the time of one read is over. What the owner says is still handed to the reads. */
        private void releaseAll(boolean isLate) {
            after(lastDeadlineNanos - context.now(), () -> context.calls().close(id));
            release(kept, isLate);
        }

        @Override
        public void answered(NodeId from, Message.Reply reply) {
            if (!from.equals(owner)) {
                return;
            }
            if (reply instanceof DigestsCompared compared) {
                take(compared.same() & unanswered, compared.others() & unanswered, compared.epoch());
            } else if (reply instanceof PeerReply.Refused refused) {
                long all = unanswered;
                take(0, all, refused.epoch());
                BatchPlaces.forEach(
                        all,
                        place ->
                                tell(new PeerReply.Refused(asked.get(place).id(), refused.epoch(), refused.failure())));
            }
        }

        private void take(long same, long others, long epoch) {
            unanswered &= ~(same | others);
            if (unanswered == 0 && timer != null) {
                timer.cancel();
                context.calls().close(id);
            }
            long tookNanos = context.now() - startedNanos;
            // Who asks why a call was slow needs its track.
            release(context.slowCalls().isSlow(tookNanos) ? same | others : others, false);
            long quick = same & kept;
            kept &= ~same;
            BatchPlaces.forEach(same & ~quick, place -> {
                CompareDigests.Read read = asked.get(place);
                tell(new PeerReply.DigestReply(read.id(), epoch, read.expected(), PeerReply.Standing.FORGOTTEN));
            });
            LatencyWindow latency = context.plans().latency(owner);
            BatchPlaces.forEach(quick, place -> {
                Read read = reads.get(place);
                latency.record(tookNanos);
                context.ended();
                answer(
                        read,
                        1 << read.placement().self() | 1 << read.placement().placeOf(owner));
            });
        }

        private void tell(PeerReply reply) {
            context.calls().receive(owner, reply);
        }

        /** Has reads go on by themselves, unless they do. */
        private void release(long some, boolean isLate) {
            long released = some & kept;
            kept &= ~some;
            BatchPlaces.forEach(released, place -> {
                Read read = reads.get(place);
                context.ended();
                TraceRecorder track = context.track(
                        Trace.Kind.GET,
                        startedNanos,
                        read.deadlineNanos(),
                        read.key(),
                        read.level(),
                        read.placement(),
                        shared.timeoutNanos(),
                        read.caller());
                new PendingRead(new ReadCall(shared, track, read.placement(), false, read.isUse()))
                        .goOn(asked.get(place).id(), read.cell(), owner, isLate);
            });
        }
    }
}
