package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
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
 * One caller's change of several keys, from when it comes to its answer. It may be applied several times before one of the results is decided on.
 *
 * @param <R> what its change answers
 */
final class GroupCall<R> {

    private final List<Key> keys;
    private final long deadlineNanos;
    private final GroupFunction<R> change;
    private final Consumer<CasOutcome<R>> then;
    private GroupFunction.@Nullable Changed<R> applied;
    private boolean isDoubtful;
    private boolean isAnswered;
    private @Nullable Timer deadline;

    /** @param keys in their order, each once */
    GroupCall(List<Key> keys, long deadlineNanos, GroupFunction<R> change, Consumer<CasOutcome<R>> then) {
        this.keys = keys;
        this.deadlineNanos = deadlineNanos;
        this.change = change;
        this.then = then;
    }

    List<Key> keys() {
        return keys;
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    void endsAt(Timer timer) {
        deadline = timer;
    }

    boolean isAnswered() {
        return isAnswered;
    }

    /**
     * Applies it, and returns what it changes.
     *
     * @param held what the keys hold, and others
     */
    Map<Key, Cell.@Nullable Live> apply(Map<Key, Cell> held, long wallMillis) {
        List<Cell> current = new ArrayList<>();
        keys.forEach(key -> current.add(Cell.valueOrTombstone(held.get(key), wallMillis)));
        GroupFunction.Changed<R> changed = change.apply(Collections.unmodifiableList(current), wallMillis);
        applied = changed;
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        for (int place = 0; place < keys.size(); place++) {
            Cell state = changed.next().get(place);
            @SuppressWarnings("ReferenceEquality") // What stays as it is is returned as it came.
            boolean isSame = state == current.get(place);
            if (!isSame) {
                next.put(keys.get(place), state instanceof Cell.Live live ? live : null);
            }
        }
        return next;
    }

    /** From now on, or no longer, nobody knows whether what it has changed takes effect. */
    void isInDoubt(boolean doubtful) {
        isDoubtful = doubtful;
    }

    void done(Version version, int holders) {
        if (end()) {
            then.accept(new CasOutcome.Done<>(Objects.requireNonNull(applied).answer(), version, holders));
        }
    }

    /** Ends it with the failure of a call without effect, or with one that tells of the doubt. */
    void fail(Failure failure) {
        if (end()) {
            Failure known = isDoubtful
                    ? QuorumFailures.withUnknownEffect(failure, new Failure.Timeout(0, 1, Effect.UNKNOWN))
                    : QuorumFailures.withoutEffect(failure);
            then.accept(new CasOutcome.Failed<>(known));
        }
    }

    private boolean end() {
        if (isAnswered) {
            return false;
        }
        isAnswered = true;
        if (deadline != null) {
            deadline.cancel();
        }
        return true;
    }
}
