package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.common.QuorumFailures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One caller's transaction request from arrival to completion. Its function may run several times before a result
 * commits.
 *
 * @param <R> the result type of the function
 */
final class TransactionCall<R> {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionCall.class);

    static final Failure TIMED_OUT = new Failure.Timeout(0, 1, Effect.NONE);

    /** Transaction timeout. It ends before a Redis client would resend its command. */
    static final long TIMEOUT_NANOS = Duration.ofMillis(1500).toNanos();

    /** Maximum number of queued requests per slot or lane. */
    static final int MAX_QUEUED = 1024;

    /** Limits the moves between lanes, because every lane of a slow cluster looks stalled. */
    private static final int MAX_MOVES = 3;

    private final List<Key> declaredKeys;
    private final @Nullable Runnable transfer;
    private final Version priority;
    private final long deadlineNanos;
    private final TransactionFunction<R> change;
    private final Consumer<CasOutcome<R>> callback;
    private TransactionFunction.@Nullable Changed<R> applied;
    private boolean isInDoubt;
    private boolean isCompleted;
    private List<Key> usedKeys;
    private int moves;
    private final Timer deadline;

    /**
     * Creates a request that applies {@code change} to several keys, and starts its deadline timer.
     *
     * @param keys the keys, sorted and distinct
     * @param transfer submits the request again as a cross-slot request; null if it is one already
     */
    TransactionCall(
            CallContext context,
            List<Key> keys,
            long deadlineNanos,
            TransactionFunction<R> change,
            Consumer<CasOutcome<R>> callback,
            @Nullable Runnable transfer) {
        this.declaredKeys = keys;
        this.usedKeys = keys;
        this.transfer = transfer;
        this.deadlineNanos = deadlineNanos;
        this.change = change;
        this.callback = callback;
        this.priority = context.hybridClock().stamp();
        this.deadline = context.timers()
                .after(Duration.ofNanos(Math.max(0, deadlineNanos - context.now())), () -> fail(TIMED_OUT));
    }

    /** Returns the declared keys, and the keys that the last run has added. */
    List<Key> keys() {
        return usedKeys;
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    /** Returns the arrival time on the hybrid clock. Older requests win conflicts between cross-slot transactions. */
    Version priority() {
        return priority;
    }

    /** Counts a move out of a stalled {@link Lane}, or returns false if the request has moved too often. */
    boolean tryMove() {
        return moves++ < MAX_MOVES;
    }

    /** Continues a single-slot request as a cross-slot request. It must not be in doubt. Ignores other requests. */
    void transferToCrossSlot() {
        if (transfer != null && markCompleted()) {
            transfer.run();
        }
    }

    static Failure tooManyKeys(int count) {
        return new Failure.BadRequest("transaction too large: " + count + " keys; at most "
                + TransactionFunction.MAX_KEYS + " are allowed across slots");
    }

    /** Returns the later of two times on the monotonic clock. */
    static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    boolean isCompleted() {
        return isCompleted;
    }

    /**
     * Runs the function and its extensions, and returns the new value of each changed key, with null for a deletion. The
     * request may instead complete on this shard, if it throws, needs too many keys or has to be transferred.
     *
     * @param cells the current cells; keys that an extension adds count as absent if they are missing
     */
    Map<Key, Cell.@Nullable Live> apply(Map<Key, Cell> cells, long wallMillis, CallLimits limits) {
        usedKeys = declaredKeys;
        try {
            return apply(declaredKeys, change, cells, wallMillis, limits);
        } catch (RuntimeException e) {
            LOG.error("the function of a transaction threw an exception; failing only its request", e);
            fail(new Failure.BadRequest("internal error in a transaction; see the node's log"));
            return Map.of();
        }
    }

    private Map<Key, Cell.@Nullable Live> apply(
            List<Key> keys, TransactionFunction<R> function, Map<Key, Cell> cells, long wallMillis, CallLimits limits) {
        List<Cell> current = new ArrayList<>();
        keys.forEach(key -> current.add(TagEnvelope.unwrap(Cell.valueOrTombstone(cells.get(key), wallMillis))));
        TransactionFunction.Changed<R> changed = function.apply(Collections.unmodifiableList(current), wallMillis);
        TransactionFunction.Extension<R> extension = changed.extension();
        if (extension != null) {
            usedKeys = Stream.concat(usedKeys.stream(), extension.keys().stream())
                    .distinct()
                    .toList();
            if (usedKeys.size() > TransactionFunction.MAX_KEYS) {
                fail(tooManyKeys(usedKeys.size()));
            }
            transferToCrossSlot();
            return isCompleted ? Map.of() : apply(extension.keys(), extension.function(), cells, wallMillis, limits);
        }
        applied = changed;
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        for (int index = 0; index < keys.size(); index++) {
            Cell state = changed.next().get(index);
            @SuppressWarnings("ReferenceEquality") // The function returns the same instance for an unchanged key.
            boolean isSame = state == current.get(index);
            if (!isSame) {
                Key key = keys.get(index);
                Cell.Live previous = Cell.visible(cells.get(key), wallMillis);
                next.put(
                        key,
                        state instanceof Cell.Live live
                                ? limits.updatedCell(key, previous, withTagsOf(previous, live))
                                : null);
            }
        }
        return next;
    }

    /** Adds the tags of the previous value, which were validated when its key was locked. */
    private static Cell.Live withTagsOf(Cell.@Nullable Live previous, Cell.Live next) {
        return next.withValue(TagEnvelope.wrap(next.value(), TagEnvelope.tags(previous)));
    }

    /** Sets whether the changes may have taken effect, which a later failure must report. */
    void setInDoubt(boolean inDoubt) {
        isInDoubt = inDoubt;
    }

    void complete(Version version, int holders) {
        if (markCompleted()) {
            callback.accept(
                    new CasOutcome.Done<>(Objects.requireNonNull(applied).result(), version, holders));
        }
    }

    /** Fails the request, reporting an unknown effect if it is in doubt and no effect otherwise. */
    void fail(Failure failure) {
        if (markCompleted()) {
            Failure reported = isInDoubt
                    ? QuorumFailures.withUnknownEffect(failure, new Failure.Timeout(0, 1, Effect.UNKNOWN))
                    : QuorumFailures.withoutEffect(failure);
            callback.accept(new CasOutcome.Failed<>(reported));
        }
    }

    private boolean markCompleted() {
        if (isCompleted) {
            return false;
        }
        isCompleted = true;
        deadline.cancel();
        return true;
    }
}
