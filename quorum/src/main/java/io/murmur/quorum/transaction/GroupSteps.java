package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.GroupLock;
import io.murmur.quorum.paxos.TransactionStep;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Steps of a multi-key transaction, each an atomic operation on one key. */
public final class GroupSteps {

    private GroupSteps() {}

    /** What has come of taking a key. */
    sealed interface Taken {
        /** It is taken; this is what it held. */
        record Held(Cell former) implements Taken {}

        /** Another change holds it. */
        record ByAnother(GroupLock lock) implements Taken {}

        /** Its value leaves no room for what a lock says. */
        record TooLong() implements Taken {}
    }

    /**
     * Takes a key, unless that has been done.
     *
     * @param isPatient whether it waits while another change holds the key
     */
    record Take(Version group, boolean isPatient) implements TransactionStep<Taken>, ChangeFunction.OfCell<Taken> {

        @Override
        public boolean isRewrite() {
            return true;
        }

        @Override
        public boolean isToBeFollowed() {
            return true;
        }

        @Override
        public boolean passes(GroupLock lock) {
            return !isPatient || lock.group().equals(group);
        }

        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Step<Taken> applyToCell(Cell cell, long wallMillis) {
            Cell.Live current = Cell.visible(cell, wallMillis);
            GroupLock lock = GroupLock.of(current);
            if (lock != null) {
                boolean isOwn = lock.group().equals(group);
                Cell former = lock.former() == null ? new Cell.Tombstone(cell.lastChange()) : lock.former();
                return new Step.Keep<>(isOwn ? new Taken.Held(former) : new Taken.ByAnother(lock));
            }
            if (current != null && current.value().length > Limits.VALUE_CEILING_BYTES - GroupLock.MOST_ADDED_BYTES) {
                return new Step.Keep<>(new Taken.TooLong());
            }
            byte[] value = new GroupLock(group, current).value();
            return new Step.Put<>(value, Cell.NEVER, new Taken.Held(cell));
        }
    }

    /** Answers whether a key is still taken: a plain write may have come over the lock. */
    record Look(Version group) implements TransactionStep<Boolean> {
        @Override
        public Step<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            GroupLock lock = GroupLock.of(current);
            return new Step.Keep<>(lock != null && lock.group().equals(group));
        }
    }

    /**
     * Gives a key back, if it is taken.
     *
     * @param decision what has become of the change; null when it has no effect
     * @param next what the key is to hold then
     */
    record Release(Version group, @Nullable GroupDecision decision, Cell.@Nullable Live next)
            implements TransactionStep<Boolean> {

        @Override
        public boolean isRewrite() {
            return decision == null;
        }

        @Override
        public Step<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            GroupLock lock = GroupLock.of(current);
            if (lock == null || !lock.group().equals(group)) {
                return new Step.Keep<>(false);
            }
            Cell.Live state = decision == null ? lock.former() : next;
            return state == null
                    ? new Step.Remove<>(true)
                    : new Step.Put<>(state.value(), state.expiresAtMillis(), true);
        }
    }

    /**
     * Writes a decision, unless somebody has written another one since the coordinator looked.
     *
     * @param before the last decision's value then; null when there was none
     */
    record Decide(Version group, byte @Nullable [] before, byte[] decision) implements TransactionStep<Boolean> {
        @Override
        public Step<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            byte[] held = current == null ? null : current.value();
            if (Arrays.equals(held, decision)) {
                return new Step.Keep<>(true);
            }
            return Arrays.equals(held, before) ? new Step.Put<>(decision, Cell.NEVER, true) : new Step.Keep<>(false);
        }
    }

    /** What others find out about a change. */
    sealed interface Fate {
        /** Its coordinator may yet decide. */
        record Pending() implements Fate {}

        /** It has, or somebody has in its place. */
        record Decided(GroupDecision decision) implements Fate {}

        /** It has no effect. */
        record Over() implements Fate {}

        /** Before it can be given up, the keys of this one must have been given back. */
        record Behind(GroupDecision former) implements Fate {}
    }

    /**
     * Finds out what has become of a change, and gives it up when its coordinator says nothing for too long.
     *
     * @param finished the last decision whose keys have all been given back, as far as is known
     */
    record Settle(
            Version group, boolean isOverdue, @Nullable Version finished) implements TransactionStep<Fate> {
        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Step<Fate> apply(Cell.@Nullable Live current, long wallMillis) {
            GroupDecision last = GroupDecision.of(current);
            if (last != null && last.group().equals(group)) {
                return new Step.Keep<>(new Fate.Decided(last));
            }
            if (last != null && last.group().isAfter(group)) {
                // The coordinator goes on to the next change when all keys of the one before have been given back.
                return new Step.Keep<>(new Fate.Over());
            }
            if (!isOverdue) {
                return new Step.Keep<>(new Fate.Pending());
            }
            if (last != null && !last.next().isEmpty() && !last.group().equals(finished)) {
                return new Step.Keep<>(new Fate.Behind(last));
            }
            GroupDecision none = new GroupDecision(group, Map.of());
            return new Step.Put<>(none.value(), Cell.NEVER, new Fate.Decided(none));
        }
    }
}
