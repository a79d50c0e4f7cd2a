package io.murmur.quorum;

import io.murmur.kernel.Limits;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.Failure;
import io.murmur.quorum.GroupSteps.Fate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes of several keys that this shard coordinates, one after another in each slot, and the locks of others that it meets.
 *
 * <p>A decision is written over when all keys of the one before have been given back, and not earlier. So a lock that is still there when its coordinator has
 * decided on a later change is one of a change without effect.
 */
final class GroupChanges {

    /** Calls that wait for each other in one slot. */
    private static final int MOST = 1024;

    /** Slots of which the last decision is remembered, others being read again; and locks that somebody waits for. */
    private static final int MOST_KNOWN = 1 << 12;

    /** As of {@link CasCall}: clients of Redis that have given up send their command again. */
    private static final long LONGEST_NANOS = Duration.ofMillis(1500).toNanos();

    /** So long a coordinator may say nothing while somebody waits for its lock. */
    private static final long PATIENCE_NANOS = Duration.ofMillis(400).toNanos();

    /** So often is asked what has become of it: the question is in the way of the coordinator's next decision. */
    private static final long PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    private static final Failure OVER = new Failure.Timeout(0, 1, Failure.Effect.NONE);

    /** The decisions of this coordinator in one slot. */
    static final class Decisions {
        final Key key;
        private final Deque<GroupCall<?>> waiting = new ArrayDeque<>();
        private boolean isBusy;

        /** So many changes more are to take their keys one after another, for others want them as well. */
        int toTakeInOrder;

        /** The value of the last one; null when there was none. */
        byte @Nullable [] last;

        /** Whether it is the last one still, as far as this coordinator goes, and its keys have been given back. */
        boolean isKnown;

        private Decisions(Key key) {
            this.key = key;
        }
    }

    /** A lock that somebody waits for. */
    private static final class Met {
        private final Version group;
        private final long sinceNanos;
        private long askNanos;
        private boolean isAskedAbout;
        private @Nullable Version finished;

        private Met(Version group, long sinceNanos) {
            this.group = group;
            this.sinceNanos = sinceNanos;
            this.askNanos = sinceNanos + PAUSE_NANOS;
        }
    }

    private final Coordinator coordinator;
    private final Map<Key, Decisions> decisions = new LinkedHashMap<>();
    /** Those met longest ago first. */
    private final Map<Key, Met> met = new LinkedHashMap<>();

    GroupChanges(Coordinator coordinator) {
        this.coordinator = coordinator;
    }

    /**
     * Changes several keys together, or none.
     *
     * @param keys of one cache and slot, in their order, each once
     */
    <R> void change(
            List<Key> keys,
            long sinceNanos,
            long deadlineNanos,
            GroupFunction<R> change,
            Consumer<CasOutcome<R>> then) {
        Key first = keys.get(0);
        for (int place = 1; place < keys.size(); place++) {
            Key key = keys.get(place);
            if (key.slot() != first.slot()
                    || !key.cache().equals(first.cache())
                    || key.compareTo(keys.get(place - 1)) <= 0) {
                throw new IllegalArgumentException("keys of several slots, or not in their order: " + keys);
            }
        }
        Decisions own = decisions.computeIfAbsent(
                GroupDecision.key(first.cache(), first.slot(), coordinator.environment.self()), Decisions::new);
        if (own.waiting.size() >= MOST) {
            coordinator.counters.overloaded++;
            then.accept(new CasOutcome.Failed<>(
                    new Failure.Overloaded(MOST + " changes of several keys wait for each other in one slot")));
            return;
        }
        long now = now();
        long leftNanos = Math.min(deadlineNanos - now, sinceNanos + LONGEST_NANOS - now);
        GroupCall<R> call = new GroupCall<>(keys, now + leftNanos, change, then);
        call.endsAt(coordinator
                .environment
                .timers()
                .after(Duration.ofNanos(Math.max(0, leftNanos)), () -> call.fail(OVER)));
        own.waiting.add(call);
        if (!own.isBusy) {
            own.isBusy = true;
            beginNext(own);
        }
    }

    /** Begins with those that wait, once it is known how the change before has ended. */
    private void beginNext(Decisions own) {
        own.waiting.removeIf(GroupCall::isAnswered);
        if (own.waiting.isEmpty()) {
            own.isBusy = false;
            forgetSome();
        } else if (own.isKnown) {
            new GroupChange(this, own, together(own)).begin();
        } else {
            findLast(own);
        }
    }

    private static List<GroupCall<?>> together(Decisions own) {
        int mostKeys = own.toTakeInOrder > 0 ? GroupChange.MOST_KEYS_IN_ORDER : GroupChange.MOST_KEYS;
        Set<Key> keys = new HashSet<>();
        List<GroupCall<?>> together = new ArrayList<>();
        while (together.size() < GroupChange.MOST && !own.waiting.isEmpty()) {
            keys.addAll(own.waiting.getFirst().keys);
            if (!together.isEmpty() && keys.size() > mostKeys) {
                break;
            }
            together.add(own.waiting.remove());
        }
        return together;
    }

    private void findLast(Decisions own) {
        List<GroupCall<?>> asking = List.copyOf(own.waiting);
        change(
                own.key,
                latestDeadline(own.waiting),
                (current, wallMillis) -> new ChangeFunction.Step.Keep<>(Optional.ofNullable(current)),
                outcome -> {
                    switch (outcome) {
                        case CasOutcome.Done<Optional<Cell.Live>> done -> {
                            Cell.Live held = done.answer().orElse(null);
                            GroupDecision last = GroupDecision.of(held);
                            own.last = held == null ? null : held.value();
                            if (last == null) {
                                own.isKnown = true;
                                beginNext(own);
                                return;
                            }
                            finish(last, isFinished -> {
                                own.isKnown = isFinished;
                                if (isFinished) {
                                    beginNext(own);
                                } else {
                                    fail(own, asking, OVER);
                                }
                            });
                        }
                        case CasOutcome.Failed<Optional<Cell.Live>> failed -> fail(own, asking, failed.failure());
                    }
                });
    }

    private void fail(Decisions own, List<GroupCall<?>> calls, Failure failure) {
        calls.forEach(call -> call.fail(failure));
        beginNext(own);
    }

    /**
     * A change has ended, and its keys have been given back, or it is not known whether they have.
     *
     * @param left calls that are to be done by the next one
     */
    void ended(Decisions own, List<GroupCall<?>> left) {
        for (GroupCall<?> call : left.reversed()) {
            own.waiting.addFirst(call);
        }
        beginNext(own);
    }

    static long latestDeadline(Collection<GroupCall<?>> calls) {
        return calls.stream()
                .mapToLong(call -> call.deadlineNanos)
                .reduce((one, other) -> one - other > 0 ? one : other)
                .orElseThrow();
    }

    /** Ends a call whose deadline has passed, and returns whether it has ended. After this node has stood still that may be seen here before its timer runs. */
    boolean isEndedByTime(GroupCall<?> call) {
        if (isOver(call.deadlineNanos)) {
            call.fail(OVER);
        }
        return call.isAnswered();
    }

    private void forgetSome() {
        Iterator<Decisions> oldest = decisions.values().iterator();
        while (decisions.size() > MOST_KNOWN && oldest.hasNext()) {
            if (!oldest.next().isBusy) {
                oldest.remove();
            }
        }
    }

    /** Gives the keys of a decision back with what they are to hold, unless that has been done, and tells whether all have been. */
    void finish(GroupDecision decision, Consumer<Boolean> then) {
        int[] missing = {decision.next().size()};
        boolean[] isFinished = {true};
        if (missing[0] == 0) {
            then.accept(true);
            return;
        }
        decision.next()
                .forEach((key, next) ->
                        release(key, new GroupSteps.Release(decision.group(), decision, next), isReleased -> {
                            isFinished[0] &= isReleased;
                            if (--missing[0] == 0) {
                                then.accept(isFinished[0]);
                            }
                        }));
    }

    /** Gives a key back, and tells whether it is known to have been. */
    void release(Key key, GroupSteps.Release release, Consumer<Boolean> then) {
        release(key, release, now() + LONGEST_NANOS, then);
    }

    private void release(Key key, GroupSteps.Release release, long deadlineNanos, Consumer<Boolean> then) {
        change(key, deadlineNanos, release, outcome -> {
            boolean isUnclear = outcome instanceof CasOutcome.Failed<Boolean> failed
                    && failed.failure().effect() == Failure.Effect.UNKNOWN;
            if (isUnclear && !isOver(deadlineNanos)) {
                // A plain write has come over it.
                release(key, release, deadlineNanos, then);
            } else {
                then.accept(outcome instanceof CasOutcome.Done<Boolean>);
            }
        });
    }

    /**
     * Somebody waits for a key that is taken. Looks what has become of the change that has taken it, and gives the key back if that is known; gives the change up
     * when its coordinator has said nothing for too long. To be called again while the key is taken.
     */
    void settle(Key key, GroupLock lock) {
        Met known = met.get(key);
        if (known == null || !known.group.equals(lock.group())) {
            known = new Met(lock.group(), now());
            met.remove(key);
            met.put(key, known);
            if (met.size() > MOST_KNOWN) {
                met.remove(met.keySet().iterator().next());
            }
        }
        if (known.isAskedAbout || !isOver(known.askNanos)) {
            return;
        }
        Met about = known;
        about.isAskedAbout = true;
        long overdueNanos = about.sinceNanos + PATIENCE_NANOS;
        boolean isOverdue = isOver(overdueNanos);
        about.askNanos = now() + (isOverdue ? PAUSE_NANOS : Math.min(PAUSE_NANOS, overdueNanos - now()));
        change(
                GroupDecision.key(key.cache(), key.slot(), about.group.node()),
                now() + LONGEST_NANOS,
                new GroupSteps.Settle(about.group, isOverdue, about.finished),
                outcome -> {
                    about.isAskedAbout = false;
                    if (outcome instanceof CasOutcome.Done<Fate> done) {
                        goBy(done.answer(), key, about);
                    }
                });
    }

    private void goBy(Fate fate, Key key, Met about) {
        switch (fate) {
            case Fate.Pending ignored -> {}
            case Fate.Decided decided ->
                settled(key, about, decided.decision().next().containsKey(key) ? decided.decision() : null);
            case Fate.Over ignored -> settled(key, about, null);
            case Fate.Behind behind ->
                finish(behind.former(), isFinished -> {
                    if (isFinished) {
                        about.finished = behind.former().group();
                        about.askNanos = now();
                    }
                });
        }
    }

    private void settled(Key key, Met about, @Nullable GroupDecision decision) {
        met.remove(key, about);
        Cell.Live next = decision == null ? null : decision.next().get(key);
        release(key, new GroupSteps.Release(about.group, decision, next), ignored -> {});
    }

    // ---- what its changes need

    <R> void change(Key key, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        coordinator.change(key, now(), deadlineNanos, change, null, then);
    }

    /** Returns why keys may not hold what they are to hold; null when they may. */
    @Nullable
    Failure refusal(Map<Key, Cell.@Nullable Live> next, Map<Key, Cell.@Nullable Live> current) {
        for (Map.Entry<Key, Cell.@Nullable Live> entry : next.entrySet()) {
            Cell.Live state = entry.getValue();
            Failure refusal = state == null
                    ? null
                    : coordinator.limits.refusal(
                            entry.getKey(),
                            new ChangeFunction.Step.Put<>(state.value(), state.expiresAtMillis(), true),
                            current.get(entry.getKey()));
            if (refusal != null) {
                return refusal;
            }
        }
        long bytes = GroupDecision.mostBytes(next);
        return bytes <= Limits.VALUE_CEILING_BYTES
                ? null
                : new Failure.BadRequest("values of " + bytes + " bytes changed together; at most "
                        + Limits.VALUE_CEILING_BYTES + " are allowed");
    }

    Version stamp() {
        return coordinator.hybridClock.stamp();
    }

    long wallMillis() {
        return coordinator.environment.clock().wallMillis();
    }

    boolean isOver(long deadlineNanos) {
        return now() - deadlineNanos >= 0;
    }

    long now() {
        return coordinator.environment.clock().monotonicNanos();
    }
}
