package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.transaction.GroupSteps.Fate;
import io.murmur.quorum.transaction.GroupSteps.Taken;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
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
 * Runs the multi-key transactions that one shard coordinates, one at a time in each slot, and finishes the transactions
 * of other coordinators whose locks it finds.
 *
 * <p>A transaction changes several keys of one slot all or nothing, and is ordered with all other operations on these
 * keys. Calls that waited for the previous transaction run together in the next, each on the result of the call before
 * it. A transaction consists of single-key atomic operations ({@link GroupSteps}) and a replicated decision, as in J.
 * Gray and L. Lamport, "Consensus on Transaction Commit", 2006:
 *
 * <ol>
 *   <li>It <i>takes</i> all its keys at once, by storing a {@link GroupLock} in each. If another transaction holds one
 *       of them, it takes them one by one in key order, so that two transactions never wait for each other. Other
 *       operations wait for a lock; plain writes ignore it.
 *   <li>It <i>looks</i> whether it still holds all locks. If so, there was a moment at which the keys had the values
 *       that it read, and none of them can be read from then until the decision.
 *   <li>It <i>decides</i>: the new values become the last {@link GroupDecision} of this coordinator in this slot, unless
 *       another node has aborted the transaction. The transaction takes effect here, and the callers are answered.
 *   <li>It <i>releases</i> the keys with their new values. Only then does the coordinator's next transaction in this
 *       slot start.
 * </ol>
 *
 * <p>A decision is overwritten only after all its keys have been released. So a lock that remains after its coordinator
 * has decided a later transaction belongs to a transaction that had no effect. If the coordinator dies, a node that
 * finds one of its locks follows its last decision or aborts the transaction: see {@link #settle}.
 */
public final class GroupChanges {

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

    /** Maximum number of calls in one transaction. */
    private static final int MAX_CALLS = 64;

    /** Maximum number of keys of all calls in one transaction; a single call may have more. */
    static final int MOST_KEYS = 64;

    /** The same when others want them as well, and each is taken behind the one before: who waits for long gives the change up. */
    private static final int MOST_KEYS_IN_ORDER = 8;

    private static final Failure OVER = new Failure.Timeout(0, 1, Failure.Effect.NONE);

    /** The decisions of this coordinator in one slot. */
    private static final class Decisions {
        private final Key key;
        private final Deque<GroupCall<?>> waiting = new ArrayDeque<>();
        private boolean isBusy;

        /** So many changes more are to take their keys one after another, for others want them as well. */
        private int toTakeInOrder;

        /** The value of the last one; null when there was none. */
        private byte @Nullable [] last;

        /** Whether it is the last one still, as far as this coordinator goes, and its keys have been given back. */
        private boolean isKnown;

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

    private final CallContext context;
    private final CasCoordinator atomics;
    private final Map<Key, Decisions> decisions = new LinkedHashMap<>();
    /** Those met longest ago first. */
    private final Map<Key, Met> met = new LinkedHashMap<>();

    public GroupChanges(CallContext context, CasCoordinator atomics) {
        this.context = context;
        this.atomics = atomics;
    }

    /**
     * Changes several keys together, or none.
     *
     * @param keys of one cache and slot, in their order, each once
     */
    public <R> void change(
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
                GroupDecision.key(
                        first.cache(), first.slot(), context.environment().self()),
                Decisions::new);
        if (own.waiting.size() >= MOST) {
            context.counters().countOverload();
            then.accept(new CasOutcome.Failed<>(
                    new Failure.Overloaded(MOST + " changes of several keys wait for each other in one slot")));
            return;
        }
        long now = context.now();
        long leftNanos = Math.min(deadlineNanos - now, sinceNanos + LONGEST_NANOS - now);
        GroupCall<R> call = new GroupCall<>(keys, now + leftNanos, change, then);
        call.endsAt(context.timers().after(Duration.ofNanos(Math.max(0, leftNanos)), () -> call.fail(OVER)));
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
            new GroupChange(own, together(own)).begin();
        } else {
            findLast(own);
        }
    }

    private static List<GroupCall<?>> together(Decisions own) {
        int mostKeys = own.toTakeInOrder > 0 ? MOST_KEYS_IN_ORDER : MOST_KEYS;
        Set<Key> keys = new HashSet<>();
        List<GroupCall<?>> together = new ArrayList<>();
        while (together.size() < MAX_CALLS && !own.waiting.isEmpty()) {
            keys.addAll(own.waiting.getFirst().keys());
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
    private void ended(Decisions own, List<GroupCall<?>> left) {
        for (GroupCall<?> call : left.reversed()) {
            own.waiting.addFirst(call);
        }
        beginNext(own);
    }

    private static long latestDeadline(Collection<GroupCall<?>> calls) {
        return calls.stream()
                .mapToLong(call -> call.deadlineNanos())
                .reduce((one, other) -> one - other > 0 ? one : other)
                .orElseThrow();
    }

    /** Ends a call whose deadline has passed, and returns whether it has ended. After this node has stood still that may be seen here before its timer runs. */
    private boolean isEndedByTime(GroupCall<?> call) {
        if (isOver(call.deadlineNanos())) {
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
    private void finish(GroupDecision decision, Consumer<Boolean> then) {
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
    private void release(Key key, GroupSteps.Release release, Consumer<Boolean> then) {
        release(key, release, context.now() + LONGEST_NANOS, then);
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
    public void settle(Key key, GroupLock lock) {
        Met known = met.get(key);
        if (known == null || !known.group.equals(lock.group())) {
            known = new Met(lock.group(), context.now());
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
        about.askNanos =
                context.now() + (isOverdue ? PAUSE_NANOS : Math.min(PAUSE_NANOS, overdueNanos - context.now()));
        change(
                GroupDecision.key(key.cache(), key.slot(), about.group.node()),
                context.now() + LONGEST_NANOS,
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
                        about.askNanos = context.now();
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

    private <R> void change(Key key, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> then) {
        atomics.change(key, context.now(), deadlineNanos, change, null, then);
    }

    /** Returns why keys may not hold what they are to hold; null when they may. */
    private @Nullable Failure refusal(Map<Key, Cell.@Nullable Live> next, Map<Key, Cell> current) {
        for (Map.Entry<Key, Cell.@Nullable Live> entry : next.entrySet()) {
            Cell.Live state = entry.getValue();
            Failure refusal = state == null
                    ? null
                    : context.limits()
                            .refusalToReplace(
                                    entry.getKey(),
                                    state.value(),
                                    Cell.visible(current.get(entry.getKey()), context.wallMillis()));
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

    private boolean isOver(long deadlineNanos) {
        return context.now() - deadlineNanos >= 0;
    }

    /** One transaction in flight: takes the keys of its calls, applies the calls, decides, and releases the keys. */
    private final class GroupChange {

        /** Calls that have not been applied after so long are for the next change: others wait for the keys, and for the shard. */
        private static final long MAX_APPLY_NANOS = Duration.ofMillis(10).toNanos();

        /** After another change was in the way, so many take their keys in order from the start. */
        private static final int IN_ORDER = 16;

        private final Decisions decisions;
        private final List<GroupCall<?>> calls;
        private final Map<Key, Cell> found = new HashMap<>();
        private List<Key> keys = List.of();
        private Version group;
        private long deadlineNanos;

        private int missing;
        private boolean isHeldByAnother;
        private boolean isLastAlone;
        private boolean isToBeginAnew;

        /**
         * @param decisions its coordinator's, in the slot of the keys
         * @param calls in the order in which they came
         */
        GroupChange(Decisions decisions, List<GroupCall<?>> calls) {
            this.decisions = decisions;
            this.calls = calls;
            this.group = context.hybridClock().stamp();
        }

        /** Begins, or begins anew; the coordinator's last decision in the slot is known, and its keys have been given back. */
        void begin() {
            calls.removeIf(GroupCall::isAnswered);
            if (calls.isEmpty()) {
                end();
                return;
            }
            group = context.hybridClock().stamp();
            deadlineNanos = latestDeadline(calls);
            keys = calls.stream()
                    .flatMap(call -> call.keys().stream())
                    .distinct()
                    .sorted()
                    .toList();
            found.clear();
            if (decisions.toTakeInOrder > 0) {
                decisions.toTakeInOrder--;
                take(0, 1, true);
            } else {
                take(0, keys.size(), false);
            }
        }

        /** Takes keys of these places at once; all before them are taken. */
        private void take(int from, int to, boolean isPatient) {
            missing = to - from;
            isLastAlone = missing == 1;
            isToBeginAnew = false;
            isHeldByAnother = false;
            for (Key key : keys.subList(from, to)) {
                change(key, deadlineNanos, new GroupSteps.Take(group, isPatient), outcome -> {
                    took(key, outcome);
                    if (--missing == 0) {
                        haveTaken(to);
                    }
                });
            }
        }

        private void took(Key key, CasOutcome<Taken> outcome) {
            switch (outcome) {
                case CasOutcome.Done<Taken> done -> {
                    switch (done.answer()) {
                        case Taken.Held held -> found.put(key, held.former());
                        case Taken.ByAnother another -> {
                            isHeldByAnother = true;
                            settle(key, another.lock());
                        }
                        case Taken.TooLong ignored ->
                            fail(
                                    key,
                                    new Failure.BadRequest(
                                            "the value of " + key + " is too long to be changed together with others"));
                    }
                }
                case CasOutcome.Failed<Taken> failed -> {
                    if (failed.failure().effect() == Effect.UNKNOWN) {
                        // A plain write has come over it, or the time is over.
                        isToBeginAnew = true;
                    } else {
                        fail(key, failed.failure());
                    }
                }
            }
        }

        /** Ends the calls that need this key. The others begin anew without them. */
        private void fail(Key key, Failure why) {
            isToBeginAnew = true;
            calls.stream().filter(call -> call.keys().contains(key)).forEach(call -> call.fail(why));
        }

        private void haveTaken(int tried) {
            if (isToBeginAnew) {
                // Those that are not known to be taken may be all the same.
                release(keys.subList(0, tried));
                begin();
            } else if (isHeldByAnother) {
                // Nobody may wait for a key while it holds one that comes later. The next change has fewer keys, and
                // takes
                // them in order.
                release(keys.stream().filter(found::containsKey).toList());
                decisions.toTakeInOrder = IN_ORDER;
                end();
            } else if (tried == keys.size()) {
                // Of one that was taken last, and alone, it is known.
                look(isLastAlone ? tried - 1 : tried);
            } else {
                take(tried, tried + 1, true);
            }
        }

        private void look(int most) {
            missing = most;
            if (most == 0) {
                apply();
                return;
            }
            for (Key key : keys.subList(0, most)) {
                change(key, deadlineNanos, new GroupSteps.Look(group), outcome -> {
                    isToBeginAnew |= !(outcome instanceof CasOutcome.Done<Boolean> done && done.answer());
                    if (--missing > 0) {
                        return;
                    }
                    if (isToBeginAnew) {
                        release(keys);
                        begin();
                    } else {
                        apply();
                    }
                });
            }
        }

        /** Applies the calls one after another, as many as there is time and room for. */
        private void apply() {
            long wallMillis = context.wallMillis();
            Map<Key, Cell> held = new HashMap<>(found);
            Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
            List<GroupCall<?>> applied = new ArrayList<>();
            long untilNanos = context.now() + MAX_APPLY_NANOS;
            for (GroupCall<?> call : calls) {
                if (!applied.isEmpty() && isOver(untilNanos)) {
                    break;
                }
                if (isEndedByTime(call)) {
                    continue;
                }
                Map<Key, Cell.@Nullable Live> changed = call.apply(held, wallMillis);
                Failure refusal = refusal(changed, held);
                if (refusal != null) {
                    call.fail(refusal);
                    continue;
                }
                Map<Key, Cell.@Nullable Live> together = new LinkedHashMap<>(next);
                together.putAll(changed);
                if (!next.isEmpty() && GroupDecision.mostBytes(together) > Limits.VALUE_CEILING_BYTES) {
                    break;
                }
                next = together;
                changed.forEach((key, state) -> held.put(
                        key,
                        state == null
                                ? new Cell.Tombstone(context.hybridClock().stamp())
                                : new Cell.Live(
                                        context.hybridClock().stamp(), state.expiresAtMillis(), state.value())));
                call.isInDoubt(!changed.isEmpty());
                applied.add(call);
            }
            if (next.isEmpty()) {
                release(keys);
                applied.forEach(call -> call.done(group, 0));
                end();
            } else {
                decide(new GroupDecision(group, next), applied);
            }
        }

        private void decide(GroupDecision decision, List<GroupCall<?>> applied) {
            byte[] value = decision.value();
            GroupSteps.Decide decide = new GroupSteps.Decide(group, decisions.last, value);
            change(decisions.key, deadlineNanos, decide, outcome -> {
                switch (outcome) {
                    case CasOutcome.Done<Boolean> done
                    when done.answer() -> {
                        decisions.isKnown = false;
                        applied.forEach(call -> call.done(group, done.holders()));
                        release(keys.stream()
                                .filter(key -> !decision.next().containsKey(key))
                                .toList());
                        finish(decision, isFinished -> {
                            decisions.isKnown = isFinished;
                            decisions.last = value;
                            end();
                        });
                    }
                    case CasOutcome.Done<Boolean> ignored -> {
                        // Somebody has given it up.
                        decisions.isKnown = false;
                        applied.forEach(call -> call.isInDoubt(false));
                        release(keys);
                        end();
                    }
                    case CasOutcome.Failed<Boolean> failed -> {
                        decisions.isKnown = false;
                        if (failed.failure().effect() == Effect.NONE) {
                            applied.forEach(call -> call.isInDoubt(false));
                            release(keys);
                        }
                        applied.forEach(call -> call.fail(failed.failure()));
                        end();
                    }
                }
            });
        }

        /** Gives keys back as they were. */
        private void release(List<Key> taken) {
            taken.forEach(
                    key -> GroupChanges.this.release(key, new GroupSteps.Release(group, null, null), ignored -> {}));
        }

        /** Calls that have not been answered are for the next change. */
        private void end() {
            calls.removeIf(GroupCall::isAnswered);
            ended(decisions, calls);
        }
    }
}
