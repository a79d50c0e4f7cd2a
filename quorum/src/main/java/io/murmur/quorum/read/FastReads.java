package io.murmur.quorum.read;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.SnapshotRead;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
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
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fast path for reads whose coordinator is a replica. Gives the same results as {@link PendingRead}, without its
 * timers and trace. A read that needs one replica completes immediately if its cell is in memory. Reads that need two
 * share one {@link ReadBatch} per peer and event-loop iteration, whether their cells are in memory or in SSTables.
 */
final class FastReads {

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

    private record Read(
            Key key, Consistency level, ReplicaPlan plan, long deadlineNanos, boolean countsAsAccess, Caller caller) {}

    /** A read in a batch, with the first of the two replies that it needs. */
    private static final class BatchedRead {
        private final Read read;
        private @Nullable PeerReply firstReply;
        private long firstReplyNanos;

        BatchedRead(Read read) {
            this.read = read;
        }
    }

    FastReads(ReadContext shared, Replica replica) {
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
        Read read = new Read(key, level, plan, deadlineNanos, countsAsAccess, caller);
        ReadOutcome.Found found = replica.readFromMemory(key, countsAsAccess);
        if (found == null) {
            return !isSingleReplica && !replica.hasPendingWrite(key) && tryBatch(read, null);
        }
        Cell held = found.cell();
        if (TypedValue.dependsOnOtherKeys(held)) {
            return false;
        }
        long wallMillis = wallMillisFor(held);
        if (isSingleReplica) {
            shared.hedgeLimiter().recordRequest();
            complete(read, held, 1 << plan.self(), wallMillis);
            return true;
        }
        return held != null
                && !Cell.hasExpired(held, wallMillis)
                && !replica.isUnsettled(key, held)
                && tryBatch(read, held);
    }

    private boolean tryBatch(Read read, @Nullable Cell held) {
        ReadBatch batch = batchFor(read);
        if (batch != null) {
            shared.hedgeLimiter().recordRequest();
            batch.add(read, held);
        }
        return batch != null;
    }

    /** Returns the current time, or 0 for a cell without a TTL. The clock costs a tenth of a read from memory. */
    private long wallMillisFor(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER ? context.wallMillis() : 0;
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
     * @param holders the replicas known to hold the cell
     */
    private void complete(Read read, @Nullable Cell cell, int holders, long wallMillis) {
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
     * A batch of reads that sends one message to check whether a peer holds the same cells as this node. Both replicas
     * read at the same time. A read completes if they agree in time; otherwise it continues as a {@link PendingRead}.
     * Sets of reads are bit masks of their indexes in the batch.
     */
    private final class ReadBatch implements PeerCalls.ReplyHandler {
        private final NodeId peer;
        private final long startedNanos;
        private final List<BatchedRead> reads = new ArrayList<>();
        private final List<CompareDigests.Read> digestReads = new ArrayList<>();
        private final long id;
        private long lastDeadlineNanos;

        /** Reads for which the peer has not replied. */
        private long outstanding;

        /** Reads that this batch is still responsible for. */
        private long attached;

        private @Nullable Timer timer;

        ReadBatch(NodeId peer) {
            this.peer = peer;
            this.startedNanos = context.now();
            this.id = context.calls().open(this);
        }

        boolean isFull() {
            return reads.size() == CompareDigests.MAX_READS;
        }

        /**
         * Adds a read to the batch.
         *
         * @param held the local cell, or null if the local replica must read it from its SSTables
         */
        void add(Read read, @Nullable Cell held) {
            context.requestStarted();
            long readId = PeerCalls.partId(id, reads.size());
            long epoch = read.plan().epoch();
            outstanding |= 1L << reads.size();
            attached |= 1L << reads.size();
            BatchedRead batched = new BatchedRead(read);
            reads.add(batched);
            digestReads.add(new CompareDigests.Read(
                    readId, epoch, read.key(), read.countsAsAccess(), held == null ? Digest.ABSENT : Digest.of(held)));
            if (held == null) {
                NodeId self = context.environment().self();
                replica.handle(
                        self,
                        new PeerRequest.Read(readId, epoch, read.deadlineNanos(), read.key(), read.countsAsAccess()),
                        reply -> context.calls().receive(self, reply));
            } else {
                batched.firstReply = new PeerReply.ReadReply(readId, epoch, held, PeerReply.SettledState.FORGOTTEN);
                batched.firstReplyNanos = startedNanos;
            }
        }

        void send() {
            ReplicaPlan plan = reads.getFirst().read.plan();
            long hedgeNanos = context.plans().hedgeDelayNanos(plan, 1 << plan.indexOf(peer));
            long shortestNanos = Long.MAX_VALUE;
            long longestNanos = 0;
            for (BatchedRead batched : reads) {
                long allowedNanos = Math.min(batched.read.deadlineNanos() - startedNanos, shared.timeoutNanos());
                shortestNanos = Math.min(shortestNanos, allowedNanos);
                longestNanos = Math.max(longestNanos, allowedNanos);
            }
            lastDeadlineNanos = startedNanos + longestNanos;
            boolean isHedgedFirst = hedgeNanos <= shortestNanos;
            after(Math.min(hedgeNanos, shortestNanos), () -> detachAll(isHedgedFirst));
            long epoch = context.environment().ring().current().epoch();
            context.environment().network().send(peer, new CompareDigests(id, epoch, lastDeadlineNanos, digestReads));
        }

        private void after(long nanos, Runnable task) {
            timer = context.timers().after(Duration.ofNanos(Math.max(0, nanos)), task);
        }

        /**
         * Continues each read of this batch individually, because a replica is slow or a deadline has passed. Late
         * replies to the batch are still forwarded to the reads.
         */
        private void detachAll(boolean isPeerOverdue) {
            after(lastDeadlineNanos - context.now(), () -> context.calls().close(id));
            BatchMasks.forEach(attached, index -> detach(index, isPeerOverdue));
            // The batch lives until its deadline, and the callers may hold large results.
            reads.clear();
        }

        @Override
        public void onReply(NodeId from, Message.Reply message) {
            long nanos = context.now();
            if (message instanceof PeerReply reply && reply.id() != id) {
                int index = PeerCalls.partOf(reply.id());
                if (from.equals(peer)) {
                    outstanding &= ~(1L << index);
                }
                if (isAttached(index)) {
                    receive(index, from, reply, nanos);
                }
            } else if (message instanceof DigestsCompared compared && from.equals(peer)) {
                long matching = compared.matching() & outstanding;
                outstanding &= ~(matching | compared.others());
                BatchMasks.forEach(matching, index -> {
                    CompareDigests.Read read = digestReads.get(index);
                    PeerReply reply = new PeerReply.DigestReply(
                            read.id(),
                            compared.epoch(),
                            read.expected(),
                            PeerReply.SettledState.FORGOTTEN,
                            compared.timesOf(index));
                    receive(index, peer, reply, nanos);
                });
            } else if (message instanceof PeerReply.Refused refused && from.equals(peer)) {
                long rejected = outstanding;
                outstanding = 0;
                BatchMasks.forEach(rejected, index -> {
                    PeerReply reply =
                            new PeerReply.Refused(PeerCalls.partId(id, index), refused.epoch(), refused.failure());
                    receive(index, peer, reply, nanos);
                });
            }
            if ((outstanding | attached) == 0 && timer != null) {
                timer.cancel();
                context.calls().close(id);
            }
        }

        private boolean isAttached(int index) {
            return (attached & (1L << index)) != 0;
        }

        /** Handles the reply to one read in this batch if possible, and otherwise in the read's {@link PendingRead}. */
        private void receive(int index, NodeId from, PeerReply reply, long nanos) {
            if (!isAttached(index) || !tryReceive(index, from, reply, nanos)) {
                detach(index, false);
                context.calls().receive(from, reply);
            } else if (from.equals(peer)) {
                context.plans().latency(peer).record(nanos - startedNanos);
            }
        }

        /** Stores a read's first reply, or completes the read with its second. Returns false if it does neither. */
        private boolean tryReceive(int index, NodeId from, PeerReply reply, long nanos) {
            BatchedRead batched = reads.get(index);
            if (reply instanceof PeerReply.DigestReply remote && from.equals(peer)) {
                if (batched.firstReply instanceof PeerReply.ReadReply local) {
                    return tryComplete(index, local, remote, batched.firstReplyNanos, nanos);
                }
            } else if (reply instanceof PeerReply.ReadReply local
                    && from.equals(context.environment().self())) {
                if (batched.firstReply instanceof PeerReply.DigestReply remote) {
                    return tryComplete(index, local, remote, nanos, nanos);
                }
            } else {
                return false;
            }
            batched.firstReply = reply;
            batched.firstReplyNanos = nanos;
            return true;
        }

        /**
         * Completes a read, unless it needs a repair, Paxos, other keys, a newer ring or a trace for the slow log.
         *
         * @param localNanos the time of the local replica's reply
         */
        private boolean tryComplete(
                int index, PeerReply.ReadReply local, PeerReply.DigestReply remote, long localNanos, long nanos) {
            Read read = reads.get(index).read;
            CompareDigests.Read request = digestReads.get(index);
            Cell cell = local.cell();
            long wallMillis = wallMillisFor(cell);
            if (cell == null
                    || !(request.hasExpectedDigest() ? request.expected() : Digest.of(cell)).equals(remote.digest())
                    || local.settledState() == PeerReply.SettledState.UNSETTLED
                    || remote.settledState() == PeerReply.SettledState.UNSETTLED
                    || Cell.hasExpired(cell, wallMillis)
                    || TypedValue.dependsOnOtherKeys(cell)
                    || context.plans().isOutdated(read.plan())
                    || context.isSlow(nanos - startedNanos)) {
                return false;
            }
            remove(index);
            read.caller().waits().addWait(WaitCause.DISK, startedNanos, localNanos);
            read.caller().waits().addWait(WaitCause.REPLICA, localNanos, nanos);
            SnapshotRead snapshot = read.caller().snapshot();
            if (snapshot != null
                    && snapshot.wasHeldAtStart(peer, remote.times())
                    && context.isUnchangedSince(snapshot, read.key())) {
                read.caller().onCurrentAtStart();
            }
            complete(read, cell, 1 << read.plan().self() | 1 << read.plan().indexOf(peer), wallMillis);
            return true;
        }

        /** Converts a read to a {@link PendingRead}, unless it has already left the batch. */
        private void detach(int index, boolean isPeerOverdue) {
            if (!isAttached(index)) {
                return;
            }
            BatchedRead batched = reads.get(index);
            Read read = batched.read;
            PeerReply firstReply = batched.firstReply;
            remove(index);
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
                    .resumeFromBatch(
                            PeerCalls.partId(id, index), peer, firstReply, batched.firstReplyNanos, isPeerOverdue);
        }

        private void remove(int index) {
            attached &= ~(1L << index);
            // The batch may live until its deadline, and the cell may be large.
            reads.get(index).firstReply = null;
            context.requestEnded();
        }
    }
}
