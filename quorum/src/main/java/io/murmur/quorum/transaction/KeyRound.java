package io.murmur.quorum.transaction;

import io.murmur.model.Key;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.timing.WaitCause;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request about each of several keys to their replicas, until each key has a majority. The keys are sent in
 * slices, which limit the size of a message and the bytes in flight. Requests without a reply are sent again.
 */
abstract sealed class KeyRound permits LockRound, VoteRound {

    private static final int MAX_SLICES_IN_FLIGHT = 2;

    /** Resending backs off until it happens once in this many ticks. */
    private static final int MAX_RESEND_TICKS = 8;

    /** For each this many bytes in flight, a round waits one more tick before it counts as idle. */
    private static final long BYTES_PER_TICK = 2 << 20;

    /** Receives the outcome of a round. */
    interface Listener {

        /** Called when a key gets no majority. The failure is null if that is due to a competitor. */
        void onNoMajority(KeyState key, @Nullable Failure failure);

        /** Called when every key has its majority. */
        void onDone();
    }

    /** The keys {@code from} to {@code to}, exclusive. */
    record Slice(int number, int from, int to, long bytes) {}

    final Transaction transaction;
    final CallContext context;
    final Participants participants;
    final List<KeyState> keys;

    private final Listener listener;
    private final long startedNanos;
    private final List<Slice> slices = new ArrayList<>(1);
    private final int[] acknowledged;
    private final int[] rejecting;

    /** The indexes of the keys that have been sent, and have no majority yet. */
    private final BitSet inFlight = new BitSet();

    private @Nullable Failure[] failures = {};

    /** The first slice with a key in flight. */
    private int oldestSlice;

    private int sent;
    private long ticks;
    private int idleTicks;
    private boolean isOver;

    KeyRound(Transaction transaction, List<KeyState> keys, Listener listener) {
        this.transaction = transaction;
        this.context = transaction.coordinator().context();
        this.participants = transaction.participants();
        this.keys = keys;
        this.listener = listener;
        this.startedNanos = context.now();
        this.acknowledged = new int[keys.size()];
        this.rejecting = new int[keys.size()];
    }

    /** Returns the maximum number of keys in a slice. */
    abstract int maxSliceKeys();

    /** Returns the size of the request about a key. */
    abstract long bytesOf(int index);

    /** Returns the replicas that get the request about a key. */
    abstract int targets(KeyState key);

    /** Returns whether the acknowledgements of these replicas complete a key. */
    abstract boolean isEnough(KeyState key, int replicas);

    /** Sends the requests of a slice to the replicas that are {@link #awaited}. */
    abstract void send(Slice slice);

    /** Sends further slices if the limits allow it, and ends the round if no key is left. */
    final void advance() {
        while (!isOver && sent < keys.size() && mayAddSlice()) {
            Slice slice = nextSlice();
            slices.add(slice);
            inFlight.set(slice.from, slice.to);
            sent = slice.to;
            for (int index = slice.from; index < slice.to && !isOver; index++) {
                giveUpIfUnavailable(index);
            }
            if (!isOver) {
                send(slice);
            }
        }
        if (!isOver && inFlight.isEmpty()) {
            isOver = true;
            listener.onDone();
        }
    }

    private boolean mayAddSlice() {
        int first = inFlight.isEmpty() ? sent : inFlight.nextSetBit(0);
        while (oldestSlice < slices.size() && slices.get(oldestSlice).to <= first) {
            oldestSlice++;
        }
        return slices.size() - oldestSlice < MAX_SLICES_IN_FLIGHT
                && bytesInFlight() < 4L * TransactionMessage.FULL_BYTES;
    }

    private long bytesInFlight() {
        long bytes = 0;
        for (int number = oldestSlice; number < slices.size(); number++) {
            bytes += slices.get(number).bytes;
        }
        return bytes;
    }

    private Slice nextSlice() {
        int to = sent;
        long bytes = 0;
        while (to < keys.size() && to - sent < maxSliceKeys() && bytes < TransactionMessage.FULL_BYTES) {
            bytes += bytesOf(to++);
        }
        return new Slice(slices.size(), sent, to, bytes);
    }

    /** Returns a slice that has been sent, or null. */
    final @Nullable Slice slice(int number) {
        return number >= 0 && number < slices.size() ? slices.get(number) : null;
    }

    /** Returns the live replicas that have not answered the request about a key. */
    final int awaited(int index) {
        KeyState key = keys.get(index);
        return targets(key) & context.plans().alive(key.plan()) & ~acknowledged[index] & ~rejecting[index];
    }

    final int acknowledged(int index) {
        return acknowledged[index];
    }

    final boolean isInFlight(int index) {
        return !isOver && inFlight.get(index);
    }

    final void acknowledge(int index, int replica) {
        acknowledged[index] |= replica;
        rejecting[index] &= ~replica;
    }

    /** Records that a key needs no further reply. */
    final void finish(int index) {
        inFlight.clear(index);
        idleTicks = 0;
    }

    /**
     * Counts a replica's rejection. If the replica is only overloaded, the next idle tick sends the request again.
     *
     * @param failure null if the cause is a competitor
     */
    final void reject(int index, int replica, @Nullable Failure failure) {
        if (failure instanceof Failure.Overloaded) {
            idleTicks = isInFlight(index) ? Math.min(idleTicks, 1) : idleTicks;
            return;
        }
        rejecting[index] |= replica & ~acknowledged[index];
        if (isInFlight(index)) {
            recordFailure(index, failure);
            KeyState key = keys.get(index);
            if (!isEnough(key, acknowledged[index] | awaited(index))) {
                giveUp(index, failureOf(index));
            }
        }
    }

    final void recordFailure(int index, @Nullable Failure failure) {
        if (failure != null) {
            failures = failures.length == 0 ? new Failure[keys.size()] : failures;
            failures[index] = QuorumFailures.mostRelevant(failures[index], failure);
        }
    }

    final @Nullable Failure failureOf(int index) {
        return failures.length == 0 ? null : failures[index];
    }

    final void giveUp(int index, @Nullable Failure failure) {
        if (failure == null) {
            countConflict(index);
        }
        isOver = true;
        listener.onNoMajority(keys.get(index), failure);
    }

    private void giveUpIfUnavailable(int index) {
        KeyState key = keys.get(index);
        int reachable = (context.plans().alive(key.plan()) & targets(key)) | acknowledged[index];
        if (!isEnough(key, reachable)) {
            giveUp(index, key.unavailable(reachable));
        }
    }

    /** Resends requests, and gives up if the replicas of a key are down. Call it at regular intervals. */
    final void tick() {
        boolean isIdleTick = ++ticks % (participants.slowdown() + bytesInFlight() / BYTES_PER_TICK) == 0;
        idleTicks += isIdleTick ? 1 : 0;
        for (int index = inFlight.nextSetBit(0); index >= 0 && !isOver; index = inFlight.nextSetBit(index + 1)) {
            KeyState key = keys.get(index);
            if (context.plans().isOutdated(key.plan())) {
                giveUp(index, new Failure.StaleRing(key.plan().epoch(), Effect.NONE));
                return;
            }
            giveUpIfUnavailable(index);
            // If the replica whose reply would decide is down or may be stalled, another attempt does not need it.
            if (!isOver
                    && (!isEnough(key, acknowledged[index] | awaited(index))
                            || (isRejectedForCompetitor(index) && idleTicks > 1))) {
                giveUp(index, failureOf(index));
            }
        }
        if (isIdleTick && idleTicks > 1 && (Integer.bitCount(idleTicks) == 1 || idleTicks % MAX_RESEND_TICKS == 0)) {
            for (int number = oldestSlice; number < slices.size() && !isOver; number++) {
                send(slices.get(number));
            }
        }
    }

    /** Returns whether a replica has rejected a key because of another operation, or of an overdue vote. */
    private boolean isRejectedForCompetitor(int index) {
        return rejecting[index] != 0 && (failureOf(index) == null || failureOf(index) instanceof Failure.Timeout);
    }

    /** Counts a conflict for each key in flight if none has made progress since the previous tick. */
    final void countStalledKeysAsConflicts() {
        if (idleTicks > 0) {
            inFlight.stream().forEach(this::countConflict);
        }
    }

    /** Counts at most one conflict for each key and attempt, although several replicas report it. */
    final void countConflict(int index) {
        if (keys.get(index).markContended()) {
            context.hotKeys().onConflict(keys.get(index).key(), context.now());
        }
    }

    /** Returns the keys whose requests still lack a majority. */
    final Set<Key> keysInFlight() {
        return inFlight.stream().mapToObj(index -> keys.get(index).key()).collect(Collectors.toSet());
    }

    /** Returns a key in flight that cannot get a majority without the silent replicas, or null if there is none. */
    final @Nullable KeyState silentKey() {
        for (int index = inFlight.nextSetBit(0); index >= 0; index = inFlight.nextSetBit(index + 1)) {
            KeyState key = keys.get(index);
            if (!isEnough(key, acknowledged[index] | participants.responsive(key.plan()))) {
                return key;
            }
        }
        return null;
    }

    /** Returns whether the oldest request in flight waits for the local replica, or only for others. */
    final WaitCause waitCause() {
        int oldest = Math.max(0, inFlight.nextSetBit(0));
        return oldest < sent && (awaited(oldest) & keys.get(oldest).plan().localMask()) != 0
                ? WaitCause.DISK
                : WaitCause.REPLICA;
    }

    final long startedNanos() {
        return startedNanos;
    }

    /** Returns the number of ticks since a key last got its majority, less the time allowed for large cells. */
    final int idleTicks() {
        return idleTicks;
    }

    /** Ends the round without further calls of its listener. */
    final void cancel() {
        isOver = true;
    }

    final boolean isOver() {
        return isOver;
    }
}
