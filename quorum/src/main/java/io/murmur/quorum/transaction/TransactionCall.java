package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.common.QuorumFailures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One caller's transaction request from arrival to completion. Its function may run several times before a result
 * commits.
 *
 * @param <R> the result type of the function
 */
final class TransactionCall<R> {

    static final Failure TIMED_OUT = new Failure.Timeout(0, 1, Effect.NONE);

    private final List<Key> keys;
    private final long deadlineNanos;
    private final TransactionFunction<R> change;
    private final Consumer<CasOutcome<R>> callback;
    private TransactionFunction.@Nullable Changed<R> applied;
    private boolean isInDoubt;
    private boolean isCompleted;
    private @Nullable Timer deadline;

    /**
     * Creates a request that applies {@code change} to several keys.
     *
     * @param keys the keys, sorted and distinct
     */
    TransactionCall(
            List<Key> keys, long deadlineNanos, TransactionFunction<R> change, Consumer<CasOutcome<R>> callback) {
        this.keys = keys;
        this.deadlineNanos = deadlineNanos;
        this.change = change;
        this.callback = callback;
    }

    List<Key> keys() {
        return keys;
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    void setDeadlineTimer(Timer timer) {
        deadline = timer;
    }

    boolean isCompleted() {
        return isCompleted;
    }

    /**
     * Runs the function, and returns the new value of each changed key, with null for a deletion.
     *
     * @param cells the current cells; may include other keys
     */
    Map<Key, Cell.@Nullable Live> apply(Map<Key, Cell> cells, long wallMillis, CallLimits limits) {
        List<Cell> current = new ArrayList<>();
        keys.forEach(key -> current.add(TagEnvelope.unwrap(Cell.valueOrTombstone(cells.get(key), wallMillis))));
        TransactionFunction.Changed<R> changed = change.apply(Collections.unmodifiableList(current), wallMillis);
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
        return new Cell.Live(
                next.version(),
                next.expiresAtMillis(),
                TagEnvelope.wrap(next.value(), TagEnvelope.tags(previous)),
                next.lastChange());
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
        if (deadline != null) {
            deadline.cancel();
        }
        return true;
    }
}
