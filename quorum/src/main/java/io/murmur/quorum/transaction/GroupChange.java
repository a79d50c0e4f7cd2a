package io.murmur.quorum;

import io.murmur.kernel.Limits;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.Failure;
import io.murmur.kernel.message.Failure.Effect;
import io.murmur.quorum.GroupChanges.Decisions;
import io.murmur.quorum.GroupSteps.Taken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Change of several keys of one slot on its way: all or nothing, and in one order with everything else that is done with these keys. Calls that waited
 * for the one before are done together, each on what the one before it leaves. It is made of atomic operations on one key each ({@link GroupSteps}), with a
 * decision that is itself replicated, as in J. Gray and L. Lamport, "Consensus on Transaction Commit", 2006:
 *
 * <ol>
 *   <li>It <i>takes</i> its keys, all at once; and when another change holds one of them, one after another in their order, so that two changes never wait
 *       for each other. A key that is taken holds a {@link GroupLock}. Whoever wants it waits, but for plain writes, which see nothing.
 *   <li>It <i>looks</i> whether all are still taken. Then there was a moment at which the keys held what it has found, and since then nobody can read any of them
 *       before the decision.
 *   <li>It <i>decides</i>: what the keys are to hold becomes the last {@link GroupDecision} of this coordinator in this slot, unless somebody has given the
 *       change up for it. That is when it takes effect, and the callers are told.
 *   <li>It <i>gives the keys back</i> with what they are to hold. The coordinator's next change in this slot begins only then.
 * </ol>
 *
 * <p>When the coordinator dies, whoever meets one of its locks goes by its last decision, or gives the change up: {@link GroupChanges#settle}.
 */
final class GroupChange {

    /** Calls that are done together. */
    static final int MOST = 64;

    /** Keys of all its calls; one call may have more. */
    static final int MOST_KEYS = 64;

    /** The same when others want them as well, and each is taken behind the one before: who waits for long gives the change up. */
    static final int MOST_KEYS_IN_ORDER = 8;

    /** Calls that have not been applied after so long are for the next change: others wait for the keys, and for the shard. */
    private static final long LONGEST_NANOS = Duration.ofMillis(10).toNanos();

    /** After another change was in the way, so many take their keys in order from the start. */
    private static final int IN_ORDER = 16;

    private final GroupChanges all;
    private final Decisions decisions;
    private final List<GroupCall<?>> calls;
    private final Map<Key, Cell.@Nullable Live> found = new HashMap<>();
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
    GroupChange(GroupChanges all, Decisions decisions, List<GroupCall<?>> calls) {
        this.all = all;
        this.decisions = decisions;
        this.calls = calls;
        this.group = all.stamp();
    }

    /** Begins, or begins anew; the coordinator's last decision in the slot is known, and its keys have been given back. */
    void begin() {
        calls.removeIf(GroupCall::isAnswered);
        if (calls.isEmpty()) {
            end();
            return;
        }
        group = all.stamp();
        deadlineNanos = GroupChanges.latestDeadline(calls);
        keys = calls.stream()
                .flatMap(call -> call.keys.stream())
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
            all.change(key, deadlineNanos, new GroupSteps.Take(group, isPatient), outcome -> {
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
                        all.settle(key, another.lock());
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
        calls.stream().filter(call -> call.keys.contains(key)).forEach(call -> call.fail(why));
    }

    private void haveTaken(int tried) {
        if (isToBeginAnew) {
            // Those that are not known to be taken may be all the same.
            release(keys.subList(0, tried));
            begin();
        } else if (isHeldByAnother) {
            // Nobody may wait for a key while it holds one that comes later. The next change has fewer keys, and takes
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
            all.change(key, deadlineNanos, new GroupSteps.Look(group), outcome -> {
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
        long wallMillis = all.wallMillis();
        Map<Key, Cell.@Nullable Live> held = new HashMap<>();
        found.forEach((key, cell) -> held.put(key, Cell.visible(cell, wallMillis)));
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        List<GroupCall<?>> applied = new ArrayList<>();
        long untilNanos = all.now() + LONGEST_NANOS;
        for (GroupCall<?> call : calls) {
            if (!applied.isEmpty() && all.isOver(untilNanos)) {
                break;
            }
            if (all.isEndedByTime(call)) {
                continue;
            }
            Map<Key, Cell.@Nullable Live> changed = call.apply(held, wallMillis);
            Failure refusal = all.refusal(changed, held);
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
                    key, state == null ? null : new Cell.Live(all.stamp(), state.expiresAtMillis(), state.value())));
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
        all.change(decisions.key, deadlineNanos, decide, outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Boolean> done
                when done.answer() -> {
                    decisions.isKnown = false;
                    applied.forEach(call -> call.done(group, done.holders()));
                    release(keys.stream()
                            .filter(key -> !decision.next().containsKey(key))
                            .toList());
                    all.finish(decision, isFinished -> {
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
        taken.forEach(key -> all.release(key, new GroupSteps.Release(group, null, null), ignored -> {}));
    }

    /** Calls that have not been answered are for the next change. */
    private void end() {
        calls.removeIf(GroupCall::isAnswered);
        all.ended(decisions, calls);
    }
}
