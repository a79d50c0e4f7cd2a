package io.murmur.quorum.write;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import io.murmur.quorum.call.BatchPlaces;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.LateAcknowledgements;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import io.murmur.quorum.replica.WriteAcknowledgements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes that go to each of their owners in one message. Nearly always all owners take them, and soon: then each is answered when its level is met, without a timer or a track of
 * its own. Any other goes on as a {@link PendingWrite}, or among the {@link LateAcknowledgements} when it has been answered, just as if it had been sent alone. Sets of writes are
 * bits by their place (decision 0046).
 */
final class WriteBatch implements PeerCalls.Asker {
    /** So long writes stay in a batch at most. */
    static final long MAX_NANOS = Duration.ofMillis(50).toNanos();

    /** With one more write, and what each has beside key and value, a message is still short: others do not overtake it. */
    private static final int FULL_BYTES = 40 << 10;

    private final CallContext context;
    private final Replica replica;
    private final long id;
    private final List<Write> writes = new ArrayList<>();
    private final List<Owner> owners = new ArrayList<>();
    private int bytes;

    /** Those that have neither gone on by themselves nor been acknowledged by all their owners. */
    private long kept;

    /** Those whose callers have been answered from here. */
    private long answered;

    private @Nullable Timer timer;

    private static final class Write {
        final WriteCall call;
        final Origin origin;
        final PeerRequest.Write request;

        /** The owners that have acknowledged it, by their places in its placement. */
        int holders;

        Write(long id, WriteCall call, Origin origin) {
            this.call = call;
            this.origin = origin;
            this.request = new PeerRequest.Write(
                    id,
                    call.placement().epoch(),
                    call.deadlineNanos(),
                    call.key(),
                    call.content().of(origin.version()),
                    origin);
        }
    }

    private static final class Owner {
        final NodeId node;

        /** The writes that are for it. */
        long asked;

        long answeredNanos;

        Owner(NodeId node) {
            this.node = node;
        }
    }

    WriteBatch(CallContext context, Replica replica) {
        this.context = context;
        this.replica = replica;
        this.id = context.calls().nextId();
    }

    boolean isFull() {
        return writes.size() == PeerCalls.MAX_PARTS || bytes >= FULL_BYTES;
    }

    boolean has(Key key) {
        for (Write write : writes) {
            if (write.call.key().equals(key)) {
                return true;
            }
        }
        return false;
    }

    void add(WriteCall call) {
        long bit = 1L << writes.size();
        Write write = new Write(PeerCalls.partId(id, writes.size()), call, call.origin(context.hybridClock()));
        context.begun();
        writes.add(write);
        kept |= bit;
        bytes += call.bytes();
        for (NodeId node : call.placement().owners()) {
            Owner owner = owner(node);
            if (owner == null) {
                owner = new Owner(node);
                owners.add(owner);
            }
            owner.asked |= bit;
        }
    }

    private @Nullable Owner owner(NodeId node) {
        for (Owner owner : owners) {
            if (owner.node.equals(node)) {
                return owner;
            }
        }
        return null;
    }

    // ---- what is sent

    void send() {
        long now = context.now();
        long stayNanos = Long.MAX_VALUE;
        long longestNanos = 0;
        for (Write write : writes) {
            long leftNanos = write.call.deadlineNanos() - now;
            stayNanos = Math.min(stayNanos, Math.min(leftNanos, write.call.startedNanos() + MAX_NANOS - now));
            longestNanos = Math.max(longestNanos, leftNanos);
        }
        if (stayNanos <= 0) {
            // This node has been held up, and it is for each to find out whether it may still be sent.
            BatchPlaces.forEach(kept, place -> {
                Write write = writes.get(place);
                alone(write, write.call.track(context)).start();
            });
            return;
        }
        context.calls().await(id, this);
        timer = context.timers().after(Duration.ofNanos(stayNanos), this::releaseAll);
        NodeId self = context.environment().self();
        // The own copy last: it may answer at once, and that may begin a write's next round.
        Owner own = owner(self);
        if (own != null) {
            owners.remove(own);
            owners.add(own);
        }
        for (Owner owner : owners) {
            StoreWrites request = requestFor(owner, now + longestNanos);
            if (owner.node.equals(self)) {
                WriteAcknowledgements.serve(
                        context.environment(),
                        replica,
                        self,
                        request,
                        reply -> context.calls().receive(self, reply));
            } else {
                context.environment().network().send(owner.node, request);
            }
        }
    }

    private StoreWrites requestFor(Owner owner, long deadlineNanos) {
        List<PeerRequest.Write> requests = new ArrayList<>(Long.bitCount(owner.asked));
        for (long left = owner.asked; left != 0; left &= left - 1) {
            requests.add(writes.get(Long.numberOfTrailingZeros(left)).request);
        }
        return new StoreWrites(id, context.environment().ring().current().epoch(), deadlineNanos, requests);
    }

    // ---- what is answered

    @Override
    public void answered(NodeId from, Message.Reply reply) {
        Owner owner = owner(from);
        if (owner == null) {
            return;
        }
        if (reply instanceof WritesStored all) {
            acknowledge(owner, all);
        } else if (reply instanceof PeerReply.Refused all && all.id() == id) {
            BatchPlaces.forEach(
                    owner.asked,
                    place -> handOver(
                            from,
                            place,
                            new PeerReply.Refused(PeerCalls.partId(id, place), all.epoch(), all.failure())));
        } else if (reply.id() != id) {
            BatchPlaces.forEach(
                    owner.asked & kept & 1L << PeerCalls.partOf(reply.id()), place -> handOver(from, place, reply));
        }
        closeIfEmpty();
    }

    private void acknowledge(Owner owner, WritesStored reply) {
        long now = context.now();
        owner.answeredNanos = now;
        BatchPlaces.forEach(reply.stored() & owner.asked, place -> {
            long bit = 1L << place;
            Write write = writes.get(place);
            // Who asks why a call was slow needs its track.
            boolean isSlow = (answered & bit) == 0 && context.slowCalls().isSlow(now - write.call.startedNanos());
            if ((kept & bit) == 0 || isSlow) {
                handOver(owner.node, place, reply.replyTo(place));
            } else {
                count(owner.node, write, bit);
            }
        });
    }

    private void count(NodeId holder, Write write, long bit) {
        ReplicaPlan placement = write.call.placement();
        write.holders |= 1 << placement.placeOf(holder);
        if (write.holders == placement.all()) {
            kept &= ~bit;
        }
        if ((answered & bit) != 0) {
            return;
        }
        QuorumRule rule = placement.requirement(write.call.level());
        if (rule.isMetBy(write.holders, placement)) {
            answered |= bit;
            context.counters().countWrite();
            context.ended();
            Written written = new Written(
                    write.request.cell().version(),
                    rule.counted(write.holders, placement),
                    rule.required(write.holders, placement),
                    0);
            write.call.caller().answer(written, null);
        }
    }

    private void closeIfEmpty() {
        if (kept == 0 && timer != null) {
            timer.cancel();
            context.calls().close(id);
        }
    }

    // ---- what goes on alone

    /** Brings a reply to a write that goes on by itself, from now on at the latest. */
    private void handOver(NodeId from, int place, Message.Reply reply) {
        release(place);
        context.calls().receive(from, reply);
    }

    /** Has all writes go on by themselves. {@link PeerCalls} brings them what owners still say to the batch. */
    void releaseAll() {
        BatchPlaces.forEach(kept, this::release);
        closeIfEmpty();
    }

    private void release(int place) {
        long bit = 1L << place;
        if ((kept & bit) == 0) {
            return;
        }
        kept &= ~bit;
        Write write = writes.get(place);
        ReplicaPlan placement = write.call.placement();
        TraceRecorder track = trackOf(write);
        if ((answered & bit) == 0) {
            alone(write, track).goOn(write.request.id(), write.holders);
            return;
        }
        track.endedInBatch();
        int silent = placement.all() & ~write.holders & ~placement.own();
        if (silent != 0) {
            context.lateAcknowledgements()
                    .await(write.request.id(), track, placement, write.request.cell(), silent, null);
        }
    }

    /** With the version that it has: a later one could bury what has been written since. */
    private PendingWrite alone(Write write, TraceRecorder track) {
        context.ended();
        return new PendingWrite(context, track, write.call, write.origin, write.call.placement(), false);
    }

    /** Returns a track of what has happened to a write so far. Of an owner that has answered in several messages the last one counts. */
    private TraceRecorder trackOf(Write write) {
        TraceRecorder track = write.call.track(context);
        ReplicaPlan placement = write.call.placement();
        for (Owner owner : owners) {
            int place = placement.placeOf(owner.node);
            if (place >= 0) {
                track.writtenInBatch(owner.node, (write.holders & 1 << place) != 0, owner.answeredNanos);
            }
        }
        return track;
    }
}
