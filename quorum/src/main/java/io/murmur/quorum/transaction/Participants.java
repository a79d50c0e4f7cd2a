package io.murmur.quorum.transaction;

import com.google.common.collect.ImmutableList;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.ChangeLocks;
import io.murmur.peer.TransactionMessage.LockAction;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.ReplicaChannels;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Tracks the replicas on which a {@link Transaction} has locks or votes, and renews and releases them. */
final class Participants implements ReplicaChannels.Envelope {

    /** Number of unanswered renewals after which a replica counts as silent. */
    static final int MAX_SILENT_TICKS = 4;

    private static final class Participant {
        private final NodeId node;

        /** The partitions in which the transaction has keys on this replica. */
        private final BitSet partitions = new BitSet();

        private int silentTicks;

        Participant(NodeId node) {
            this.node = node;
        }
    }

    private final CallContext context;
    private final long callId;
    private final Version owner;
    private final Version priority;
    private final Map<NodeId, Participant> byNode = new LinkedHashMap<>();
    private @Nullable Version transactionId;
    private long nextId;

    Participants(CallContext context, long callId, Version owner, Version priority) {
        this.context = context;
        this.callId = callId;
        this.owner = owner;
        this.priority = priority;
    }

    /** Returns the first of {@code count} consecutive request ids, which are unique within the transaction. */
    long reserveIds(int count) {
        nextId += count;
        return nextId - count;
    }

    /** Returns the deadline for a request that is sent now. */
    long nextDeadline() {
        return context.now() + context.settings().writeTimeout().toNanos();
    }

    @Override
    public Message wrap(List<PeerRequest> requests) {
        return new TransactionMessage.Requests(
                callId, epoch(), requests.getFirst().deadlineNanos(), owner, priority, ImmutableList.copyOf(requests));
    }

    /** Requests a key's lock from some replicas, and its cell unless the lock is blind. */
    void lock(KeyState key, int replicas, boolean isBlind, long id, long deadlineNanos) {
        ReplicaPlan plan = key.plan();
        PeerRequest request = new PeerRequest.Lock(id, plan.epoch(), deadlineNanos, key.key(), isBlind);
        add(plan, replicas);
        for (int left = replicas; left != 0; left &= left - 1) {
            context.channels().send(plan.node(Integer.numberOfTrailingZeros(left)), request, this);
        }
    }

    /** Adds the replicas in a bit mask, which may have a lock or vote for this attempt. */
    void add(ReplicaPlan plan, int replicas) {
        for (int left = replicas; left != 0; left &= left - 1) {
            byNode.computeIfAbsent(plan.node(Integer.numberOfTrailingZeros(left)), Participant::new)
                    .partitions
                    .set(plan.partition());
        }
    }

    /** Returns the id under which the replicas hold the locks. */
    Version owner() {
        return owner;
    }

    long callId() {
        return callId;
    }

    Collection<NodeId> nodes() {
        return byNode.keySet();
    }

    /** Sets the id under which the replicas hold the votes. */
    void setTransactionId(Version id) {
        transactionId = id;
    }

    /** Renews the locks and votes on all replicas, or releases the locks. */
    void changeLocks(LockAction action) {
        long deadlineNanos = nextDeadline();
        byNode.values().forEach(participant -> participant.silentTicks += action == LockAction.RENEW ? 1 : 0);
        send(slots -> new ChangeLocks(callId, epoch(), deadlineNanos, owner, transactionId, action, slots));
    }

    /** Ends the votes and releases the locks on all replicas. */
    void resolve(long replyId, Outcome outcome) {
        long deadlineNanos = nextDeadline();
        Version id = Objects.requireNonNull(transactionId);
        send(slots -> new Resolve(replyId, epoch(), deadlineNanos, id, owner, outcome, slots));
    }

    private void send(Function<List<Integer>, Message> messageForSlots) {
        BitSet partitions = null;
        Message message = null;
        for (Participant participant : byNode.values()) {
            if (message == null || !participant.partitions.equals(partitions)) {
                partitions = participant.partitions;
                message = messageForSlots.apply(firstSlots(context.ring(), partitions));
            }
            context.channels().sendAlone(participant.node, message);
        }
    }

    static List<Integer> firstSlots(Ring ring, BitSet partitions) {
        List<Integer> slots = new ArrayList<>(partitions.cardinality());
        for (int partition = partitions.nextSetBit(0);
                partition >= 0;
                partition = partitions.nextSetBit(partition + 1)) {
            slots.add(ring.firstSlot(partition));
        }
        return slots;
    }

    /** Returns the epoch of the current ring. */
    long epoch() {
        return context.ring().epoch();
    }

    void onReply(NodeId from) {
        Participant participant = byNode.get(from);
        if (participant != null) {
            participant.silentTicks = 0;
        }
    }

    /** Returns the factor by which waits for replicas are extended; 1 unless round trips take longer than a tick. */
    long slowdown() {
        long tickNanos = Transaction.TICK.toNanos();
        return context.times().allowForRoundTrips(tickNanos) / tickNanos;
    }

    boolean hasResponsiveMajority(KeyState key) {
        return key.isMajority(responsive(key.plan()));
    }

    /** Returns the replicas that have recently replied, as a bit mask. */
    int responsive(ReplicaPlan plan) {
        int responsive = 0;
        for (int index = 0; index < plan.size(); index++) {
            Participant participant = byNode.get(plan.node(index));
            responsive |=
                    participant != null && participant.silentTicks < MAX_SILENT_TICKS * slowdown() ? 1 << index : 0;
        }
        return responsive;
    }
}
