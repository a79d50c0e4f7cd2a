package io.murmur.quorum.transaction;

import com.google.common.collect.ImmutableList;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.ReplicaChannels;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tracks the replicas on which a {@link Transaction} has locks, and renews and releases those locks. */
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

    /** Adds the replicas in a bit mask, which may have a lock for this owner. */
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

    /** Renews or releases the locks on all replicas. */
    void changeLocks(TransactionMessage.LockAction action) {

        Ring ring = context.ring();
        long deadlineNanos = nextDeadline();
        for (Participant participant : byNode.values()) {
            participant.silentTicks += action == TransactionMessage.LockAction.RENEW ? 1 : 0;
            List<Integer> slots =
                    participant.partitions.stream().mapToObj(ring::firstSlot).toList();
            context.channels()
                    .sendAlone(
                            participant.node,
                            new TransactionMessage.ChangeLocks(callId, epoch(), deadlineNanos, owner, action, slots));
        }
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
