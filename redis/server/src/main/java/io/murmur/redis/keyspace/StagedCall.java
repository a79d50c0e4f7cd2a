package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.cluster.atomic.GroupFunction.Changed;
import io.murmur.cluster.atomic.KeySnapshot;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.LongWork;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Work on keys of one slot, until it has taken effect. It is done in the shard that decides about them: anew when somebody else was quicker, and with one more
 * key when it lacks one. What would hold up the shard is done beside it, on what the keys held, and counts if they hold the same still.
 *
 * @param <R> what the work answers
 */
final class StagedCall<R> {

    /** So often is long work done anew because the keys were written meanwhile. */
    private static final int MOST_TIMES = 20;

    /**
     * Result of the one time that counts.
     *
     * @param afterwards to be run then
     * @param thrown why nothing was changed; null when it was done
     */
    record Outcome<R>(
            @Nullable R answer,
            List<Runnable> afterwards,
            @Nullable RuntimeException thrown) {}

    /** It takes too long for a shard, which found this in the keys. */
    private static final class Postponed extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final transient List<Cell> found;
        final long wallMillis;

        Postponed(List<Cell> found, long wallMillis) {
            super(null, null, false, false);
            this.found = found;
            this.wallMillis = wallMillis;
        }
    }

    private final ClusterKeyspace keyspace;
    private final CommandCall call;
    private final List<Key> about;
    private final TreeSet<Key> keys = new TreeSet<>();
    private final Keyspace.Work<R> work;
    private final Consumer<R> then;
    private int times;

    /** @param about the keys that the work is about */
    StagedCall(ClusterKeyspace keyspace, CommandCall call, List<Key> about, Keyspace.Work<R> work, Consumer<R> then) {
        this.keyspace = keyspace;
        this.call = call;
        this.about = about;
        this.work = work;
        this.then = then;
        for (int place = 0; place < about.size(); place++) {
            if (work.isLikelyToNeed(place)) {
                keys.add(about.get(place));
            }
        }
    }

    /** Returns a change of several keys as one of the only key that there is. */
    static <R> ChangeFunction.OfCell<R> alone(GroupFunction<R> change) {
        return (current, now) -> {
            GroupFunction.Changed<R> changed = change.apply(List.of(current), now);
            Cell next = changed.next().get(0);
            @SuppressWarnings("ReferenceEquality") // What stays as it is is returned as it came.
            boolean isSame = next == current;
            if (isSame) {
                return new ChangeFunction.Step.Keep<>(changed.answer());
            }
            return next instanceof Cell.Live live
                    ? new ChangeFunction.Step.Put<>(live.value(), live.expiresAtMillis(), changed.answer())
                    : new ChangeFunction.Step.Remove<>(changed.answer(), true);
        };
    }

    void begin() {
        List<Key> all = List.copyOf(keys);
        decide(all, (found, now) -> attempt(all, found, now, false));
    }

    private void decide(List<Key> all, GroupFunction<Outcome<R>> change) {
        if (all.isEmpty()) {
            told(change.apply(List.of(), keyspace.wallMillis()).answer());
        } else {
            keyspace.decide(call, all, change, this::told);
        }
    }

    private Changed<Outcome<R>> attempt(List<Key> all, List<Cell> found, long wallMillis, boolean isBeside) {
        StagedKeyspace staged =
                new StagedKeyspace(all, found, wallMillis, keyspace.leadMillis(), isBeside, keyspace.notices());
        try {
            R answer = work.on(staged);
            List<Cell> states = staged.states();
            staged.afterwards(() -> {
                for (int place = 0; place < states.size(); place++) {
                    call.session().tracking().expires(all.get(place), Cell.visible(states.get(place), wallMillis));
                }
            });
            return new Changed<>(states, new Outcome<>(answer, staged.afterwards(), null));
        } catch (StagedKeyspace.TooLong e) {
            return nothing(found, new Postponed(found, wallMillis));
        } catch (RuntimeException e) {
            return nothing(found, e);
        }
    }

    private Changed<Outcome<R>> nothing(List<Cell> found, RuntimeException why) {
        return new Changed<>(found, new Outcome<>(null, List.of(), why));
    }

    private void told(Outcome<R> outcome) {
        switch (outcome.thrown()) {
            case null -> {
                outcome.afterwards().forEach(Runnable::run);
                then.accept(outcome.answer());
            }
            case StagedKeyspace.KeyMissing missing -> {
                // Whoever needs one that was not expected may need the others as well.
                keys.addAll(about);
                keys.addAll(missing.keys());
                ClusterKeyspace.checkSlot(keys);
                begin();
            }
            case StagedKeyspace.Unprepared unprepared -> unprepared.prepare(call, this::begin);
            case Postponed postponed -> doBeside(postponed);
            default -> throw outcome.thrown();
        }
    }

    private void doBeside(Postponed postponed) {
        if (++times > MOST_TIMES) {
            throw new CommandRefusal("TRYAGAIN its keys are written all the time, and it takes long; nothing was done");
        }
        List<Key> all = List.copyOf(keys);
        LongWork.of(call, () -> attempt(all, postponed.found, postponed.wallMillis, true), done -> {
            if (done.answer().thrown() == null) {
                decide(all, (found, now) -> ifStill(postponed, done, found, now));
            } else {
                told(done.answer());
            }
        });
    }

    private Changed<Outcome<R>> ifStill(Postponed postponed, Changed<Outcome<R>> done, List<Cell> found, long now) {
        List<Cell> before = postponed.found;
        List<Cell> next = new ArrayList<>();
        for (int place = 0; place < found.size(); place++) {
            if (!KeySnapshot.of(before.get(place), postponed.wallMillis).matches(found.get(place))) {
                return nothing(found, new Postponed(found, now));
            }
            @SuppressWarnings("ReferenceEquality") // What stays as it is is returned as it came.
            boolean stays = done.next().get(place) == before.get(place);
            next.add(stays ? found.get(place) : done.next().get(place));
        }
        return new Changed<>(next, done.answer());
    }
}
