package io.murmur.quorum.transaction;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.WireBytes;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.AcceptRound;
import io.murmur.quorum.paxos.DigestRound;
import io.murmur.quorum.paxos.PaxosRound;
import io.murmur.quorum.paxos.PrepareRound;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link PaxosRound} for each of several keys, whose requests share their messages. Limits the requests in
 * flight, and resends those without a reply.
 */
final class RoundGroup implements PaxosRound.Group {

    private static final int MAX_KEYS_IN_FLIGHT = 2 * TransactionMessage.MAX_PARTS;

    private static final long MAX_BYTES_IN_FLIGHT = 4L * TransactionMessage.FULL_BYTES;

    /** Resending backs off until it happens once in this many ticks. */
    private static final int MAX_RESEND_TICKS = 8;

    /**
     * For each this many bytes in flight, the group waits one more tick before it counts as idle, because large cells
     * take time to store.
     */
    private static final long BYTES_PER_TICK = 2 << 20;

    /** The requests of a group, and the handling of their outcomes. */
    interface Exchange {

        /** Returns the request for a key, which selects the kind of round. Called again for each resend. */
        PeerRequest request(KeyState key, long id, long deadlineNanos);

        /** Returns the cell that a key's proposal replaces, or that its digest must confirm; null if there is none. */
        default @Nullable Cell expected(KeyState key) {
            return key.found();
        }

        /** Returns whether the proposals are committed values, which other regions need too. */
        default boolean isCommitted() {
            return false;
        }

        /** Called when a key has its majority. */
        default void onMajority(KeyState key, PaxosRound round) {}

        /** Called when a key gets no majority. The failure is null if that is due to a competitor. */
        void onNoMajority(KeyState key, @Nullable Failure failure);

        /** Called when every key has been passed to {@link #onMajority} or {@link #onNoMajority}. */
        void onDone();
    }

    private final CallContext context;
    private final Participants participants;
    private final Consistency level;
    private final List<KeyState> keys;
    private final Exchange exchange;
    private final long firstId;
    private final long startedNanos;

    /** The rounds that have started, in the order of their keys. */
    private final List<PaxosRound> rounds;

    private final int[] bytes;

    /** The indexes of the rounds that have no outcome yet. */
    private final BitSet inFlight = new BitSet();

    private long bytesInFlight;
    private long ticks;
    private int idleTicks;
    private boolean isOver;
    private boolean isCancelled;

    RoundGroup(Transaction transaction, List<KeyState> keys, Exchange exchange) {
        this.context = transaction.coordinator().context();
        this.participants = transaction.participants();
        this.level = transaction.level();
        this.keys = keys;
        this.exchange = exchange;
        this.rounds = new ArrayList<>(keys.size());
        this.bytes = new int[keys.size()];
        this.startedNanos = context.now();
        this.firstId = participants.reserveIds(keys.size());
    }

    @Override
    public Message wrap(List<PeerRequest> requests) {
        return participants.wrap(requests);
    }

    @Override
    public int fullBytes() {
        return TransactionMessage.FULL_BYTES;
    }

    @Override
    public boolean isCommit() {
        return exchange.isCommitted();
    }

    /** Starts further rounds if the limits allow it, and ends the group if no key is left. */
    void advance() {
        long deadlineNanos = participants.nextDeadline();
        // Start further rounds only once at most half of the limit is in flight, so that the messages stay large.
        int count = inFlight.cardinality();
        int end = count > MAX_KEYS_IN_FLIGHT / 2 ? 0 : rounds.size() + MAX_KEYS_IN_FLIGHT - count;
        while (!isOver
                && !hasSentAll()
                && (rounds.size() < end || inFlight.isEmpty())
                && bytesInFlight < MAX_BYTES_IN_FLIGHT) {
            start(rounds.size(), deadlineNanos);
        }
        if (!isOver && inFlight.isEmpty()) {
            isOver = true;
            exchange.onDone();
        }
    }

    private void start(int index, long deadlineNanos) {
        KeyState key = keys.get(index);
        long id = firstId + index;
        PeerRequest request = exchange.request(key, id, deadlineNanos);
        ReplicaPlan plan = key.plan();
        Consistency majority = plan.paxosLevel(level);
        PaxosRound round = switch (request) {
            case PeerRequest.Prepare ignored -> new PrepareRound(context, this, plan, majority, key.near(), id);
            case PeerRequest.Accept ignored ->
                new AcceptRound(context, this, plan, majority, key.near(), id, exchange.expected(key));
            default -> new DigestRound(context, this, plan, majority, key.near(), id, exchange.expected(key));
        };
        rounds.add(round);
        inFlight.set(index);
        if (!round.isAvailable()) {
            giveUp(index, round.unavailable(round.possible() & key.acceptors()));
            return;
        }
        // A replica reads the whole cell to compute its digest.
        bytes[index] = (int) WireBytes.of(request) + (round instanceof DigestRound ? key.cellBytes() : 0);
        bytesInFlight += bytes[index];
        round.start(request);
        afterSending(round, deadlineNanos);
    }

    private void afterSending(PaxosRound round, long deadlineNanos) {
        if (isCommit() && round instanceof AcceptRound accept) {
            accept.sendToLearners(deadlineNanos);
        }
        participants.add(round.plan(), round.contacted());
    }

    /** Returns the keys whose requests still lack a majority. */
    Set<Key> keysInFlight() {
        return inFlight.stream().mapToObj(index -> keys.get(index).key()).collect(Collectors.toSet());
    }

    long startedNanos() {
        return startedNanos;
    }

    /** Returns whether the oldest request in flight waits for the local replica, or only for others. */
    WaitCause waitCause() {
        PaxosRound oldest = inFlight.isEmpty() ? null : rounds.get(inFlight.nextSetBit(0));
        return oldest != null && (oldest.awaited() & oldest.plan().localMask()) != 0
                ? WaitCause.DISK
                : WaitCause.REPLICA;
    }

    /** Counts replies. Those for keys that already have an outcome only add to {@link #acknowledged}. */
    void receive(NodeId from, TransactionMessage.Replies message, Consumer<Key> onAnswered) {
        for (PeerReply reply : message.replies()) {
            int index = Math.clamp(reply.id() - firstId, -1, rounds.size());
            if (index >= 0 && index < rounds.size()) {
                onAnswered.accept(keys.get(index).key());
                if (message.contention() == TransactionMessage.Contention.WAITED && inFlight.get(index)) {
                    countConflict(index);
                }
                count(index, keys.get(index).plan().indexOf(from), reply);
            }
        }
        advance();
    }

    private void count(int index, int replica, PeerReply reply) {
        PaxosRound round = rounds.get(index);
        if (reply instanceof PeerReply.Refused refused && refused.failure() instanceof Failure.Overloaded) {
            // Do not count the rejection. The next idle tick resends the request.
            idleTicks = inFlight.get(index) ? Math.min(idleTicks, 1) : idleTicks;
            return;
        }
        if (isCancelled || replica < 0 || !round.count(replica, reply) || round.isClosed()) {
            return;
        }
        if (reply instanceof PeerReply.Accepted) {
            keys.get(index).useMajority();
        }
        Failure drift =
                reply instanceof PeerReply.BallotRejected it ? context.times().observe(it.version()) : null;
        if (drift != null) {
            round.recordRejection(drift);
        }
        // Wait for all replies to a conditional intent: it needs no rollback only if all peers reject it.
        boolean awaitsCondition = keys.get(index).near() != 0 && round.awaited() != 0;
        if (round.isMet()) {
            finish(index);
            exchange.onMajority(keys.get(index), round);
        } else if (isPreemptedEarly(round) || (round.cannotSucceed() && !awaitsCondition)) {
            giveUp(index, round.rejection());
        }
        if (round.isClosed() && round instanceof PrepareRound prepare) {
            prepare.discardPromises();
        }
    }

    /**
     * Returns whether a majority has replied to a prepare request, including replicas that have a higher ballot.
     * Repeating the request is then better than waiting for the remaining replicas, which may be stalled.
     */
    private static boolean isPreemptedEarly(PaxosRound round) {
        return round instanceof PrepareRound
                && round.rejection() == null
                && round.isQuorum(round.acknowledged() | round.rejecting());
    }

    /** Resends requests, and gives up the keys whose replicas are down. Call it at regular intervals. */
    void tick() {
        boolean isIdleTick = ++ticks % (participants.slowdown() + bytesInFlight / BYTES_PER_TICK) == 0;
        idleTicks += isIdleTick ? 1 : 0;
        boolean isResendDue =
                isIdleTick && idleTicks > 1 && (Integer.bitCount(idleTicks) == 1 || idleTicks % MAX_RESEND_TICKS == 0);
        long deadlineNanos = participants.nextDeadline();
        for (int index = inFlight.nextSetBit(0); index >= 0 && !isOver; index = inFlight.nextSetBit(index + 1)) {
            PaxosRound round = rounds.get(index);
            int alive = context.plans().alive(round.plan());
            if (round.isOutdated()) {
                giveUp(index, new Failure.StaleRing(round.plan().epoch(), Effect.NONE));
            } else if (!round.isQuorum(alive | round.acknowledged())) {
                giveUp(index, round.unavailable(alive | round.acknowledged()));
            } else if (!round.isQuorum((alive & ~round.rejecting()) | round.acknowledged())
                    || (round.rejecting() != 0 && round.rejection() == null && idleTicks > 1)) {
                // The replica whose reply would decide the round is down or may be stalled, and another attempt does
                // not need that replica.
                giveUp(index, round.rejection());
            } else if (isResendDue) {
                round.resend(exchange.request(keys.get(index), round.id(), deadlineNanos), alive);
                afterSending(round, deadlineNanos);
            }
        }
        advance();
    }

    /** Counts a conflict for each key in flight if none has made progress since the previous tick. */
    void countStalledKeysAsConflicts() {
        if (idleTicks > 0) {
            inFlight.stream().forEach(this::countConflict);
        }
    }

    /** Counts at most one conflict for each key and attempt, although several replicas report it. */
    private void countConflict(int index) {
        if (keys.get(index).markContended()) {
            context.hotKeys().onConflict(keys.get(index).key(), context.now());
        }
    }

    private void giveUp(int index, @Nullable Failure failure) {
        if (failure == null) {
            countConflict(index);
        }
        finish(index);
        exchange.onNoMajority(keys.get(index), failure);
    }

    private void finish(int index) {
        rounds.get(index).close();
        inFlight.clear(index);
        bytesInFlight -= bytes[index];
        idleTicks = 0;
    }

    /** Ends the group without further calls of its exchange. */
    void cancel() {
        isCancelled = true;
        isOver = true;
    }

    boolean hasSentAll() {
        return rounds.size() == keys.size();
    }

    boolean isOver() {
        return isOver;
    }

    /** Returns the number of ticks since a key last had an outcome, less the time allowed for large cells. */
    int idleTicks() {
        return idleTicks;
    }

    /** Returns a key in flight that cannot get a majority without the silent replicas, or null if there is none. */
    @Nullable
    KeyState silentKey() {
        for (int index = inFlight.nextSetBit(0); index >= 0; index = inFlight.nextSetBit(index + 1)) {
            PaxosRound round = rounds.get(index);
            if (!round.isQuorum(round.acknowledged() | participants.responsive(round.plan()))) {
                return keys.get(index);
            }
        }
        return null;
    }

    /** Returns the replicas that have acknowledged the request for the key with this index, as a bit mask. */
    int acknowledged(int index) {
        return index < rounds.size() ? rounds.get(index).acknowledged() : 0;
    }
}
