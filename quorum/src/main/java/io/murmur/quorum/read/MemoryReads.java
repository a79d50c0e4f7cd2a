package io.murmur.quorum.read;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.SnapshotRead;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.BatchMasks;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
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
 * The fast path for reads of cells that the local replica has in memory. Gives the same results as {@link PendingRead},
 * without its timers and trace. A read that needs one replica completes immediately. Reads that need two share one
 * {@link ReadBatch} per peer and event-loop iteration.
 */
final class MemoryReads {

    /**
     * Maximum key size of a batched read. Larger keys would make the batch a large message, which other messages can
     * overtake.
     */
    private static final int MAX_KEY_BYTES = 512;

    private final ReadContext shared;
    private final CallContext context;
    private final Replica replica;

    /** Batches to send at the end of this event-loop iteration. */
    private final List<ReadBatch> open = new ArrayList<>();

    /** The batch chosen for each rule in this iteration. Partitions with the same replicas share rule instances. */
    private final IdentityHashMap<QuorumRule, ReadBatch> chosen = new IdentityHashMap<>();

    private boolean isSendScheduled;

    /**
     * A read whose local result was found in memory.
     *
     * @param cell the local cell, or null if the key is absent
     */
    private record Read(
            Key key,
            Consistency level,
            ReplicaPlan plan,
            long deadlineNanos,
            boolean countsAsAccess,
            @Nullable Cell cell,
            Caller caller) {}

    MemoryReads(ReadContext shared, Replica replica) {
        this.shared = shared;
        this.context = shared.context();
        this.replica = replica;
    }

    /**
     * Tries to serve a read on the fast path. Returns false if it is not eligible, for example while the partition
     * moves or an atomic operation affects the cell.
     */
    boolean tryRead(
            Key key, Consistency level, ReplicaPlan plan, long deadlineNanos, boolean countsAsAccess, Caller caller) {
        boolean isSingleReplica = ReadCall.readsSingleReplica(level);
        if (plan.self() < 0 || plan.isJoint() || !(isSingleReplica || mayBeBatched(key, level, plan))) {
            return false;
        }
        ReadOutcome.Found found = replica.readFromMemory(key, countsAsAccess);
        if (found == null || TypedValue.dependsOnOtherKeys(found.cell())) {
            return false;
        }
        Read read = new Read(key, level, plan, deadlineNanos, countsAsAccess, found.cell(), caller);
        Cell held = found.cell();
        // Reading the clock costs about a tenth of this path, so skip it for values without a TTL.
        boolean canExpire = held instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER;
        long wallMillis = canExpire ? context.wallMillis() : 0;
        if (isSingleReplica) {
            shared.hedgeLimiter().recordRequest();
            complete(read, 1 << plan.self(), wallMillis);
            return true;
        }
        if (held == null || Cell.hasExpired(held, wallMillis) || replica.isUnsettled(key, held)) {
            return false;
        }
        ReadBatch batch = batchFor(read);
        if (batch != null) {
            shared.hedgeLimiter().recordRequest();
            batch.add(read, held);
        }
        return batch != null;
    }

    private static boolean mayBeBatched(Key key, Consistency level, ReplicaPlan plan) {
        return !level.isSerial()
                && key.bytes().length <= MAX_KEY_BYTES
                && plan.rule(level).requiredInCurrentList() == 2;
    }

    /** Returns a batch with free capacity, or null unless this node and one live peer meet the level. */
    private @Nullable ReadBatch batchFor(Read read) {
        ReplicaPlan plan = read.plan();
        QuorumRule rule = plan.rule(read.level());
        ReadBatch batch = chosen.get(rule);
        if (batch == null || batch.isFull()) {
            int alive = context.plans().alive(plan);
            if (!rule.isMetBy(alive, plan)) {
                return null;
            }
            int others = rule.nearest(alive, context.plans().nearest(plan), plan) & ~(1 << plan.self());
            if (Integer.bitCount(others) != 1) {
                return null;
            }
            batch = openBatchTo(plan.node(Integer.numberOfTrailingZeros(others)));
            // Do not reuse a probe's choice: the replica may be stalled, and only a few reads can be hedged.
            if (!context.plans().wasProbe()) {
                chosen.put(rule, batch);
            }
        }
        return batch;
    }

    private ReadBatch openBatchTo(NodeId peer) {
        for (ReadBatch batch : open) {
            if (batch.peer.equals(peer) && !batch.isFull()) {
                return batch;
            }
        }
        if (!isSendScheduled) {
            isSendScheduled = true;
            context.timers().after(Duration.ZERO, () -> {
                isSendScheduled = false;
                send();
            });
        }
        ReadBatch batch = new ReadBatch(peer);
        open.add(batch);
        return batch;
    }

    /**
     * Sends the open batches. Called at the end of the event-loop iteration, and before a write, which must not
     * overtake them.
     */
    void send() {
        if (open.isEmpty()) {
            return;
        }
        List<ReadBatch> due = List.copyOf(open);
        open.clear();
        chosen.clear();
        due.forEach(ReadBatch::send);
    }

    /**
     * Completes a read successfully.
     *
     * @param holders the replicas known to hold the read's cell
     */
    private void complete(Read read, int holders, long wallMillis) {
        Cell cell = read.cell();
        Cell.Live visible = Cell.visible(cell, wallMillis);
        if (read.countsAsAccess()) {
            if (visible == null) {
                context.accessListener().onMiss(read.key(), cell);
            }
            context.countRead(read.key(), visible != null);
            context.accessListener().onReplicasRead(read.key(), visible, read.plan(), holders);
        }
        read.caller()
                .complete(
                        new ClientReply.Value(visible, cell == null ? null : cell.version(), Integer.bitCount(holders)),
                        null);
    }

    /**
     * A batch of reads that sends one message to check whether a peer holds the same cells as this node. A read
     * completes if the peer confirms in time; otherwise it continues as a {@link PendingRead}. Sets of reads are bit
     * masks of their indexes in the batch.
     */
    private final class ReadBatch implements PeerCalls.ReplyHandler {

        private final NodeId peer;
        private final long startedNanos;
        private final List<Read> reads = new ArrayList<>();
        private final List<CompareDigests.Read> digestReads = new ArrayList<>();
        private long id;
        private long lastDeadlineNanos;

        /** Reads for which the peer has not replied. */
        private long outstanding;

        /** Reads that this batch is still responsible for. */
        private long attached;

        private @Nullable Timer timer;

        ReadBatch(NodeId peer) {
            this.peer = peer;
            this.startedNanos = context.now();
        }

        boolean isFull() {
            return reads.size() == CompareDigests.MAX_READS;
        }

        /**
         * Adds a read to the batch.
         *
         * @param held the local cell
         */
        void add(Read read, Cell held) {
            context.requestStarted();
            outstanding |= 1L << reads.size();
            attached = outstanding;
            reads.add(read);
            digestReads.add(new CompareDigests.Read(
                    context.calls().nextId(), read.plan().epoch(), read.key(), read.countsAsAccess(), Digest.of(held)));
        }

        void send() {
            ReplicaPlan plan = reads.getFirst().plan();
            long hedgeNanos = context.plans().hedgeDelayNanos(plan, 1 << plan.indexOf(peer));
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
            after(Math.min(hedgeNanos, shortestNanos), () -> detachAll(isHedgedFirst));
            long epoch = context.environment().ring().current().epoch();
            context.environment().network().send(peer, new CompareDigests(id, epoch, lastDeadlineNanos, digestReads));
        }

        private void after(long nanos, Runnable task) {
            timer = context.timers().after(Duration.ofNanos(Math.max(0, nanos)), task);
        }

        /**
         * Continues each read of this batch individually, because the peer is slow or a deadline has passed. Late
         * replies to the batch are still forwarded to the reads.
         */
        private void detachAll(boolean shouldHedge) {
            after(lastDeadlineNanos - context.now(), () -> context.calls().close(id));
            detach(attached, shouldHedge);
        }

        @Override
        public void onReply(NodeId from, Message.Reply reply) {
            if (!from.equals(peer)) {
                return;
            }
            if (reply instanceof DigestsCompared compared) {
                onCompared(compared);
            } else if (reply instanceof PeerReply.Refused refused) {
                long all = outstanding;
                onCompared(new DigestsCompared(id, refused.epoch(), 0, all));
                BatchMasks.forEach(
                        all,
                        index -> forward(new PeerReply.Refused(
                                digestReads.get(index).id(), refused.epoch(), refused.failure())));
            }
        }

        private void onCompared(DigestsCompared compared) {
            long same = compared.matching() & outstanding;
            long others = compared.others() & outstanding;
            outstanding &= ~(same | others);
            if (outstanding == 0 && timer != null) {
                timer.cancel();
                context.calls().close(id);
            }
            long elapsedNanos = context.now() - startedNanos;
            long wallMillis = context.wallMillis();
            // A slow read needs a trace for the slow log.
            detach(others | (context.isSlow(elapsedNanos) ? same : expired(same, wallMillis)), false);
            long confirmed = same & attached;
            attached &= ~same;
            BatchMasks.forEach(same & ~confirmed, index -> {
                CompareDigests.Read read = digestReads.get(index);
                forward(new PeerReply.DigestReply(
                        read.id(),
                        compared.epoch(),
                        read.expected(),
                        PeerReply.SettledState.FORGOTTEN,
                        compared.timesOf(index)));
            });
            LatencyWindow latency = context.plans().latency(peer);
            BatchMasks.forEach(confirmed, index -> {
                Read read = reads.get(index);
                latency.record(elapsedNanos);
                read.caller().waits().addWait(WaitCause.REPLICA, startedNanos, startedNanos + elapsedNanos);
                context.requestEnded();
                SnapshotRead snapshot = read.caller().snapshot();
                if (snapshot != null
                        && snapshot.wasHeldAtStart(peer, compared.timesOf(index))
                        && context.isUnchangedSince(snapshot, read.key())) {
                    read.caller().onCurrentAtStart();
                }
                complete(read, 1 << read.plan().self() | 1 << read.plan().indexOf(peer), wallMillis);
            });
        }

        /** Returns those of the given reads whose value has expired, which may need Paxos. */
        private long expired(long mask, long wallMillis) {
            long expired = 0;
            for (int index = 0; index < reads.size(); index++) {
                if (Cell.hasExpired(reads.get(index).cell(), wallMillis)) {
                    expired |= 1L << index;
                }
            }
            return expired & mask;
        }

        private void forward(PeerReply reply) {
            context.calls().receive(peer, reply);
        }

        /** Converts the given reads to {@link PendingRead}s, unless they have already left the batch. */
        private void detach(long mask, boolean shouldHedge) {
            long detached = mask & attached;
            attached &= ~mask;
            BatchMasks.forEach(detached, index -> {
                Read read = reads.get(index);
                context.requestEnded();
                TraceRecorder trace = context.startTrace(
                        Trace.Kind.GET,
                        startedNanos,
                        read.deadlineNanos(),
                        read.key(),
                        read.level(),
                        read.plan(),
                        shared.timeoutNanos(),
                        read.caller());
                new PendingRead(new ReadCall(shared, trace, read.plan(), false, read.countsAsAccess()))
                        .resumeFromBatch(digestReads.get(index).id(), read.cell(), peer, shouldHedge);
            });
        }
    }
}
