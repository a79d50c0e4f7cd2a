package io.murmur.quorum;

import io.murmur.kernel.PeerCalls;
import io.murmur.kernel.Timers.Timer;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Digest;
import io.murmur.kernel.message.CompareDigests;
import io.murmur.kernel.message.DigestsCompared;
import io.murmur.kernel.message.Message;
import io.murmur.kernel.message.PeerReply;
import io.murmur.kernel.message.Trace;
import io.murmur.kernel.ring.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads of cells that this node holds, for which one other owner is asked in one message whether it holds the same. Nearly always it does, and soon: then they are answered. Any
 * other read goes on as a {@link PendingRead}, just as if it had been one from the beginning. Sets of reads are bits by their place.
 */
final class ReadBatch implements PeerCalls.Asker {

    final NodeId owner;
    private final Coordinator coordinator;
    private final long startedNanos;
    private final List<MemoryReads.Read> reads = new ArrayList<>();
    private final List<CompareDigests.Read> asked = new ArrayList<>();
    private long id;
    private long lastDeadlineNanos;

    /** Those of which the owner has said nothing. */
    private long unanswered;

    /** Those that have not gone on by themselves. */
    private long kept;

    private @Nullable Timer timer;

    ReadBatch(Coordinator coordinator, NodeId owner) {
        this.coordinator = coordinator;
        this.owner = owner;
        this.startedNanos = coordinator.now();
    }

    boolean isFull() {
        return reads.size() == CompareDigests.MAX_READS;
    }

    /** @param held by this node */
    void add(MemoryReads.Read read, Cell held) {
        coordinator.begun();
        unanswered |= 1L << reads.size();
        kept = unanswered;
        reads.add(read);
        asked.add(new CompareDigests.Read(
                coordinator.calls.nextId(), read.placement().epoch, read.key(), read.isUse(), Digest.of(held)));
    }

    void send() {
        ReplicaPlan placement = reads.getFirst().placement();
        long hedgeNanos = coordinator.plans.hedgeDelayNanos(placement, 1 << placement.placeOf(owner));
        long shortestNanos = Long.MAX_VALUE;
        long longestNanos = 0;
        for (MemoryReads.Read read : reads) {
            long allowedNanos = Math.min(read.deadlineNanos() - startedNanos, coordinator.readTimeoutNanos);
            shortestNanos = Math.min(shortestNanos, allowedNanos);
            longestNanos = Math.max(longestNanos, allowedNanos);
        }
        lastDeadlineNanos = startedNanos + longestNanos;
        id = coordinator.calls.open(this);
        boolean isHedgedFirst = hedgeNanos <= shortestNanos;
        after(Math.min(hedgeNanos, shortestNanos), () -> releaseAll(isHedgedFirst));
        long epoch = coordinator.environment.ring().current().epoch();
        coordinator.environment.network().send(owner, new CompareDigests(id, epoch, lastDeadlineNanos, asked));
    }

    private void after(long nanos, Runnable task) {
        timer = coordinator.environment.timers().after(Duration.ofNanos(Math.max(0, nanos)), task);
    }

    /** The owner is late, or the time of one read is over. What the owner says is still handed to the reads. */
    private void releaseAll(boolean isLate) {
        after(lastDeadlineNanos - coordinator.now(), () -> coordinator.calls.close(id));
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
                    place -> tell(new PeerReply.Refused(asked.get(place).id(), refused.epoch(), refused.failure())));
        }
    }

    private void take(long same, long others, long epoch) {
        unanswered &= ~(same | others);
        if (unanswered == 0 && timer != null) {
            timer.cancel();
            coordinator.calls.close(id);
        }
        long tookNanos = coordinator.now() - startedNanos;
        // Who asks why a call was slow needs its track.
        release(coordinator.slowCalls.isSlow(tookNanos) ? same | others : others, false);
        long quick = same & kept;
        kept &= ~same;
        BatchPlaces.forEach(same & ~quick, place -> {
            CompareDigests.Read read = asked.get(place);
            tell(new PeerReply.DigestReply(read.id(), epoch, read.expected(), PeerReply.Standing.FORGOTTEN));
        });
        LatencyWindow latency = coordinator.plans.latency(owner);
        BatchPlaces.forEach(quick, place -> {
            MemoryReads.Read read = reads.get(place);
            latency.record(tookNanos);
            coordinator.ended();
            coordinator.memoryReads.answer(
                    read, 1 << read.placement().self | 1 << read.placement().placeOf(owner));
        });
    }

    private void tell(PeerReply reply) {
        coordinator.calls.receive(owner, reply);
    }

    /** Has reads go on by themselves, unless they do. */
    private void release(long some, boolean isLate) {
        long released = some & kept;
        kept &= ~some;
        BatchPlaces.forEach(released, place -> {
            MemoryReads.Read read = reads.get(place);
            coordinator.ended();
            TraceRecorder track = coordinator.track(
                    Trace.Kind.GET,
                    startedNanos,
                    read.deadlineNanos(),
                    read.key(),
                    read.level(),
                    read.placement(),
                    coordinator.readTimeoutNanos,
                    read.caller());
            new PendingRead(new ReadCall(coordinator, track, read.placement(), false, read.isUse()))
                    .goOn(asked.get(place).id(), read.cell(), owner, isLate);
        });
    }
}
