package io.murmur.quorum.transaction;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends the messages of one {@link Transaction}, and tracks the replicas on which it has locks. */
final class Participants {

    /** Number of unanswered renewals after which a replica counts as silent. */
    static final int MAX_SILENT_TICKS = 4;

    private static final class Participant {
        private final NodeId node;

        /** The partitions in which the transaction has keys on this replica. */
        private final BitSet partitions = new BitSet();

        private List<PeerRequest> unsent = new ArrayList<>();
        private int unsentBytes;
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

    /**
     * Adds a request to the next message for each of these replicas, and returns its approximate size in bytes.
     *
     * @param parent the cell from which other nodes may receive a proposal as a delta, or null
     */
    int send(ReplicaPlan plan, int replicas, PeerRequest request, @Nullable Cell parent) {
        PeerRequest remote = request instanceof PeerRequest.Accept it ? Deltas.encode(it, parent) : request;
        int bytes = request.key().bytes().length
                + (request instanceof PeerRequest.Accept accept ? accept.cell().weightBytes() : 0);
        for (int left = replicas; left != 0; left &= left - 1) {
            Participant participant = add(plan, Integer.numberOfTrailingZeros(left));
            participant.unsent.add(Integer.lowestOneBit(left) == plan.localMask() ? request : remote);
            participant.unsentBytes += bytes;
            if (participant.unsent.size() == TransactionMessage.MAX_PARTS
                    || participant.unsentBytes >= TransactionMessage.FULL_BYTES) {
                flush(participant);
            }
        }
        return bytes;
    }

    /** Adds the replicas of a key that another coordinator has locked for this owner. */
    void addAll(KeyState key) {
        for (int left = key.acceptors(); left != 0; left &= left - 1) {
            add(key.plan(), Integer.numberOfTrailingZeros(left));
        }
    }

    private Participant add(ReplicaPlan plan, int replica) {
        Participant participant = byNode.computeIfAbsent(plan.node(replica), Participant::new);
        participant.partitions.set(plan.partition());
        return participant;
    }

    /** Returns the id under which the replicas hold the locks. */
    Version owner() {
        return owner;
    }

    void flush() {
        byNode.values().forEach(this::flush);
    }

    private void flush(Participant participant) {
        List<PeerRequest> requests = participant.unsent;
        if (!requests.isEmpty()) {
            participant.unsent = new ArrayList<>();
            participant.unsentBytes = 0;
            long deadlineNanos = requests.getFirst().deadlineNanos();
            send(
                    participant,
                    new TransactionMessage.Requests(callId, epoch(), deadlineNanos, owner, priority, requests));
        }
    }

    /** Renews or releases the locks on all replicas. */
    void changeLocks(TransactionMessage.LockAction action) {
        flush();
        Ring ring = context.environment().ring().current();
        long deadlineNanos = nextDeadline();
        for (Participant participant : byNode.values()) {
            participant.silentTicks += action == TransactionMessage.LockAction.RENEW ? 1 : 0;
            List<Integer> slots =
                    participant.partitions.stream().mapToObj(ring::firstSlot).toList();
            send(participant, new TransactionMessage.ChangeLocks(callId, epoch(), deadlineNanos, owner, action, slots));
        }
    }

    private void send(Participant participant, Message message) {
        context.environment().network().send(participant.node, message);
    }

    /** Returns the epoch of the current ring. */
    long epoch() {
        return context.environment().ring().current().epoch();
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
