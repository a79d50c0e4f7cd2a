package io.murmur.quorum.transaction;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumFailures;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request for each of several keys to their replicas, in one message per replica, and waits for a majority
 * for each key. Limits the requests in flight, and resends those without a reply. Sets of replicas are bit masks of
 * indexes in a key's plan.
 */
final class Round {

    private static final int MAX_KEYS_IN_FLIGHT = 2 * TransactionMessage.MAX_PARTS;
    private static final long MAX_BYTES_IN_FLIGHT = 4L * TransactionMessage.FULL_BYTES;

    /** Resending backs off until it happens once in this many ticks. */
    private static final int MAX_RESEND_TICKS = 8;

    /** An idle tick lasts one tick longer for each such amount in flight, because large cells take time to store. */
    private static final long BYTES_PER_TICK = 2 << 20;

    /** The content of a round. */
    interface Exchange {

        /** Returns the request for a key. Called once per key, and again for each resend. */
        PeerRequest request(KeyState key, long id, long deadlineNanos);

        /** Returns the parent of the cell that a key's request proposes, or null if there is none. */
        default @Nullable Cell parent(KeyState key) {
            return key.found();
        }

        /** Returns the replicas that get a key's request. A successful reply may add some. */
        default int targets(KeyState key) {
            return key.acceptors();
        }

        /** Returns whether the replies of these replicas suffice for {@link #onMajority}. */
        default boolean isQuorum(KeyState key, int replicas) {
            return key.isMajority(replicas);
        }

        /** Returns whether a reply counts towards the key's majority. */
        default boolean isSuccess(KeyState key, int replica, PeerReply reply) {
            return isStored(reply);
        }

        /** Returns whether a preempted key is tried again without aborting the transaction. */
        default boolean isCheapToRepeat() {
            return false;
        }

        /** Called when a key has its majority. */
        default void onMajority(KeyState key) {}

        /** Called when a key gets no majority. The failure is null if that is due to a competitor or a new ring. */
        void onNoMajority(KeyState key, @Nullable Failure failure);

        /** Called when each key has had one of the two outcomes. */
        void onDone();
    }

    /** The replies for one key. */
    private static final class Votes {
        private final KeyState key;
        private final long id;
        private int bytes;
        private int succeeded;
        private int failed;

        private @Nullable Failure failure;

        Votes(KeyState key, long id) {
            this.key = key;
            this.id = id;
        }
    }

    private final CallContext context;
    private final Participants participants;
    private final List<KeyState> keys;
    private final Exchange exchange;
    private final long firstId;
    private final long startedNanos;
    private final List<Votes> sent = new ArrayList<>();
    private final Set<Votes> inFlight = new LinkedHashSet<>();
    private long bytesInFlight;

    private long ticks;
    private int idleTicks;
    private boolean isOver;
    private boolean isCancelled;

    Round(CallContext context, Participants participants, List<KeyState> keys, Exchange exchange) {
        this.context = context;
        this.participants = participants;
        this.keys = keys;
        this.exchange = exchange;
        this.startedNanos = context.now();
        this.firstId = participants.reserveIds(keys.size());
    }

    /** Sends further requests if the limits allow it, and ends the round if no key is left. */
    void advance() {
        long deadlineNanos = participants.nextDeadline();
        // Refilling only at half of the limit keeps the messages large.
        boolean hasCapacity = inFlight.size() <= MAX_KEYS_IN_FLIGHT / 2;
        while (hasCapacity
                && !isOver
                && sent.size() < keys.size()
                && inFlight.size() < MAX_KEYS_IN_FLIGHT
                && bytesInFlight < MAX_BYTES_IN_FLIGHT) {
            Votes votes = new Votes(keys.get(sent.size()), firstId + sent.size());
            sent.add(votes);
            inFlight.add(votes);
            int alive = context.plans().alive(votes.key.plan());
            if (votes.key.isMajority(alive)) {
                votes.bytes = send(votes, alive, exchange.parent(votes.key), deadlineNanos);
                bytesInFlight += votes.bytes;

            } else {
                giveUp(votes, votes.key.unavailable(alive));
            }
        }
        participants.flush();
        if (!isOver && inFlight.isEmpty()) {
            isOver = true;
            exchange.onDone();
        }
    }

    /** Returns the keys whose requests still lack a majority. */
    Set<Key> keysInFlight() {
        return inFlight.stream().map(votes -> votes.key.key()).collect(Collectors.toSet());
    }

    /** Sends the request for a key. A proposal is sent whole if {@code parent} is null, as in every resend. */
    private int send(Votes votes, int replicas, @Nullable Cell parent, long deadlineNanos) {
        PeerRequest request = exchange.request(votes.key, votes.id, deadlineNanos);
        int bytes = participants.send(votes.key.plan(), replicas & exchange.targets(votes.key), request, parent);
        // A replica reads the whole cell to compute its digest.
        return request instanceof PeerRequest.ReadDigest ? bytes + votes.key.cellBytes() : bytes;
    }

    long startedNanos() {
        return startedNanos;
    }

    /** Returns whether the oldest request in flight waits for the local replica, or only for others. */
    WaitCause waitCause() {
        Votes oldest = inFlight.isEmpty() ? null : inFlight.iterator().next();
        boolean awaitsDisk = oldest != null
                && (oldest.key.plan().localMask() & exchange.targets(oldest.key) & ~(oldest.succeeded | oldest.failed))
                        != 0;
        return awaitsDisk ? WaitCause.DISK : WaitCause.REPLICA;
    }

    /** Counts replies. Those for keys that already have an outcome only add to {@link #succeeded}. */
    void receive(NodeId from, TransactionMessage.Replies message, Consumer<Key> onAnswered) {
        for (PeerReply reply : message.replies()) {
            long index = reply.id() - firstId;
            if (index >= 0 && index < sent.size()) {
                Votes votes = sent.get((int) index);
                onAnswered.accept(votes.key.key());
                if (message.contention() == TransactionMessage.Contention.WAITED && inFlight.contains(votes)) {
                    countConflict(votes);
                }
                count(votes, votes.key.plan().indexOf(from), reply);
            }
        }
        advance();
    }

    private void count(Votes votes, int replica, PeerReply reply) {
        if (replica < 0 || (votes.succeeded & 1 << replica) != 0) {
            return;
        }
        int asked = exchange.targets(votes.key);
        if (reply instanceof PeerReply.ParentMissing) {
            if (!isCancelled) {
                send(votes, 1 << replica, null, participants.nextDeadline());
            }
        } else if (isOver || !inFlight.contains(votes)) {
            votes.succeeded |= isStored(reply) ? 1 << replica : 0;
        } else if (exchange.isSuccess(votes.key, replica, reply)) {
            votes.succeeded |= 1 << replica;
            if (exchange.targets(votes.key) != asked) {
                send(votes, ~asked, exchange.parent(votes.key), participants.nextDeadline());
            }
            if (exchange.isQuorum(votes.key, votes.succeeded)) {
                finish(votes);
                exchange.onMajority(votes.key);
            }
        } else if (reply instanceof PeerReply.Refused refused && refused.failure() instanceof Failure.Overloaded) {
            // The next idle tick resends the request.
            idleTicks = Math.min(idleTicks, 1);
        } else {
            votes.failed |= 1 << replica;
            recordFailure(votes, reply);
            if (!exchange.isQuorum(
                    votes.key, votes.succeeded | (context.plans().alive(votes.key.plan()) & ~votes.failed))) {
                giveUp(votes, votes.failure);
            }
        }
        if (votes.failed != 0 && isPreemptedEarly(votes)) {
            giveUp(votes, null);
        }
    }

    /** Returns whether a majority has replied, so that the deciding replica, which may be frozen, is not awaited. */
    private boolean isPreemptedEarly(Votes votes) {
        return !isOver
                && exchange.isCheapToRepeat()
                && votes.failure == null
                && inFlight.contains(votes)
                && exchange.isQuorum(votes.key, votes.succeeded | votes.failed);
    }

    private static boolean isStored(PeerReply reply) {
        return reply instanceof PeerReply.Accepted || reply instanceof PeerReply.WriteReply;
    }

    private void recordFailure(Votes votes, PeerReply reply) {
        if (reply instanceof PeerReply.BallotRejected rejected) {
            Failure drift = Transaction.observe(context, rejected.version());
            votes.failure = drift == null ? votes.failure : drift;
        } else if (reply instanceof PeerReply.Refused refused) {
            votes.failure = QuorumFailures.mostRelevant(votes.failure, refused.failure());
        }
    }

    /** Resends requests, and gives up the keys whose replicas are down. Call it at regular intervals. */
    void tick() {
        boolean isIdleTick = ++ticks % (participants.slowdown() + bytesInFlight / BYTES_PER_TICK) == 0;
        idleTicks += isIdleTick ? 1 : 0;
        boolean isResendDue =
                isIdleTick && idleTicks > 1 && (Integer.bitCount(idleTicks) == 1 || idleTicks % MAX_RESEND_TICKS == 0);
        long deadlineNanos = participants.nextDeadline();
        for (Votes votes : List.copyOf(inFlight)) {
            int alive = context.plans().alive(votes.key.plan());
            if (isOver) {
                return;
            } else if (context.plans().isOutdated(votes.key.plan())) {
                giveUp(votes, new Failure.StaleRing(votes.key.plan().epoch(), Effect.NONE));
            } else if (!exchange.isQuorum(votes.key, alive | votes.succeeded)) {
                giveUp(votes, votes.key.unavailable(alive | votes.succeeded));
            } else if (votes.failed != 0 && votes.failure == null && idleTicks > 1) {
                // The deciding replica may be frozen, and another attempt does not need it.
                giveUp(votes, null);
            } else if (isResendDue) {
                send(votes, alive & ~votes.succeeded, null, deadlineNanos);
            }
        }
        if (!isOver) {
            advance();
        }
    }

    /** Counts a conflict for each key in flight if none has made progress since the previous tick. */
    void countStalledKeysAsConflicts() {
        if (idleTicks > 0) {
            inFlight.forEach(this::countConflict);
        }
    }

    /** Counts at most one conflict for each key and attempt, although several replicas report it. */
    private void countConflict(Votes votes) {
        if (votes.key.markContended()) {
            context.hotKeys().onConflict(votes.key.key(), context.now());
        }
    }

    private void giveUp(Votes votes, @Nullable Failure failure) {
        if (failure == null) {
            countConflict(votes);
        }
        finish(votes);
        exchange.onNoMajority(votes.key, failure);
    }

    private void finish(Votes votes) {
        inFlight.remove(votes);
        bytesInFlight -= votes.bytes;
        idleTicks = 0;
    }

    /** Ends the round without further calls of its exchange. */
    void cancel() {
        isCancelled = true;
        isOver = true;
    }

    boolean hasSentAll() {
        return sent.size() == keys.size();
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
        for (Votes votes : inFlight) {
            if (!exchange.isQuorum(votes.key, votes.succeeded | participants.responsive(votes.key.plan()))) {
                return votes.key;
            }
        }
        return null;
    }

    /** Returns the replicas whose replies have counted for the key with this index. */
    int succeeded(int index) {
        return index < sent.size() ? sent.get(index).succeeded : 0;
    }
}
