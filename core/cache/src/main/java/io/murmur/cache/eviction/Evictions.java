package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Uses;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.ListIterator;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Eviction of values from all their owners, by age or one by one.
 *
 * <p><b>The problem.</b> Owners that drop keys each by itself answer with old values: one that was away when a key was overwritten holds the value of
 * before, and nobody is left who knows better.
 *
 * <p><b>By age.</b> Such an eviction is a {@link ClearMark} whose version lies in the past: it takes all values of a partition that are not newer, on all owners
 * alike, and stands for them from then on. To all others it is what a deletion is that nobody waits for: a read finds the newest value or none, never an older
 * one, and owners that miss the mark get it from the others. What has been used since it came is written anew before, by an
 * atomic operation that changes nothing else, and so is newer than the mark (CLOCK: Corbató 1968).
 *
 * <p><b>One by one.</b> An atomic operation puts a {@linkplain Cell#ghostExpiry ghost} in the place of a value, unless the key has got another value meanwhile.
 *
 * <p>On the shard's thread.
 */
final class Evictions {

    /** Atomic operations of one eviction that are under way at the same time. */
    private static final int AT_ONCE = 32;

    /** At a time; what is used beyond them goes. */
    private static final int MAX_FOUND = 150_000;

    /** Leaves room to count the next read, so that {@link SharedUses} reports it to the replicas whose count the renewal has reset. */
    private static final int MAX_USES_AFTER_RENEWAL = Uses.MAX_USES - 2;

    private static final byte[] NOTHING = {};

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;

    Evictions(QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
    }

    /**
     * Returns the slots in which this shard evicts. A partition that moves is left alone until it has its new owners.
     *
     * @param isForAll whether these are all that this node owns, and not those alone whose first living owner it is
     */
    BitSet slots(CacheSettings cache, boolean isForAll) {
        Ring ring = environment.ring().current();
        BitSet slots = new BitSet();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (settings.isOwn(partition) && !ring.isMoving(partition)) {
                int firstSlot = ring.firstSlot(partition);
                ReplicaPlan plan = quorum.plans().placement(firstSlot, cache.replicas());
                if (plan.self() >= 0
                        && (isForAll
                                || Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self())) {
                    slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
                }
            }
        }
        return slots;
    }

    /** Evicts what is as old as a timestamp, in the partitions that have any of these slots. Nobody waits for the answers. */
    void evictByAge(CacheSettings cache, long upToTimestamp, BitSet slots) {
        Ring ring = environment.ring().current();
        slots.stream()
                .map(ring::partitionOf)
                .distinct()
                .filter(partition -> !ring.isMoving(partition))
                .forEach(partition -> {
                    int firstSlot = ring.firstSlot(partition);
                    quorum.writeUnacknowledged(
                            ClearMark.key(cache.name(), firstSlot, firstSlot + ring.slotsPerPartition() - 1),
                            ClearMark.evicting(upToTimestamp),
                            quorum.plans().placement(firstSlot, cache.replicas()));
                });
    }

    /**
     * Evicts individual values.
     *
     * @param isStillChosen checked just before each eviction, which may be long after the value was chosen
     * @param then receives the number of evicted values
     */
    void evictEach(List<Value> values, Predicate<Value> isStillChosen, IntConsumer then) {
        new InTurn<>(
                        values,
                        () -> Integer.MAX_VALUE,
                        (value, done) -> {
                            if (isStillChosen.test(value)) {
                                evict(value, done);
                            } else {
                                done.accept(Outcome.UNCHANGED);
                            }
                        },
                        then)
                .begin();
    }

    private void evict(Value value, Consumer<Outcome> then) {
        change(
                value.key(),
                (current, wallMillis) -> current != null
                                && current.version().timestamp() == value.timestamp()
                                && mayEvict(value.key(), current)
                        ? new ChangeFunction.Step.Put<>(NOTHING, Cell.ghostExpiry(current.version()), Outcome.CHANGED)
                        : new ChangeFunction.Step.Keep<>(Outcome.UNCHANGED),
                then);
    }

    /** The cache may have got other settings since the value was chosen. */
    private boolean mayEvict(Key key, Cell.Live value) {
        CacheSettings cache = settings.caches().get(key.cache());
        return cache != null
                && settings.caches().isBounded(cache)
                && cache.budget().eviction().mayEvict(value.expiresAtMillis());
    }

    /**
     * Result of {@link #renewUsed}.
     *
     * @param renewed the number of values that got a new version
     * @param failedSlots all slots of the partitions in which a renewal failed; an eviction by age there would remove a used value
     */
    record Renewals(int renewed, BitSet failedSlots) {}

    /**
     * Gives a new version to the used values in {@code slots} that are not newer than a timestamp, the most used first.
     *
     * @param isMainQueue whether they have outlived the values that came with them and were never used
     * @param limit the maximum number of renewals; may change while they run
     */
    void renewUsed(
            CacheSettings cache,
            long upToTimestamp,
            BitSet slots,
            boolean isMainQueue,
            IntSupplier limit,
            Consumer<Renewals> then) {
        environment.storage().uses().find(cache.name(), upToTimestamp, MAX_FOUND, found -> {
            List<Uses.Used> own = found.stream()
                    .filter(used -> slots.get(used.key().slot()) && rounds(used, isMainQueue) > 0)
                    .sorted(Comparator.comparingInt(Uses.Used::uses).reversed())
                    .toList();
            BitSet failedSlots = new BitSet();
            BiConsumer<Uses.Used, Consumer<Outcome>> work =
                    (used, done) -> renew(used.key(), upToTimestamp, rounds(used, isMainQueue), outcome -> {
                        if (outcome == Outcome.FAILED) {
                            addPartition(used.key(), failedSlots);
                        }
                        done.accept(outcome);
                    });
            new InTurn<>(own, limit, work, renewed -> then.accept(new Renewals(renewed, failedSlots))).begin();
        });
    }

    private void addPartition(Key key, BitSet slots) {
        Ring ring = environment.ring().current();
        int firstSlot = ring.firstSlot(ring.partitionOf(key.slot()));
        slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
    }

    /** Each use buys a round, but for the one that has taken a value out of the small queue. */
    private static int rounds(Uses.Used used, boolean isMainQueue) {
        return used.uses() - (isMainQueue && !used.isPromoted() ? 1 : 0);
    }

    private void renew(Key key, long upToTimestamp, int rounds, Consumer<Outcome> then) {
        change(
                key,
                new Renewal(upToTimestamp),
                // The others may have answered first. A read waits for the own write, which forgets all uses.
                outcome -> environment.storage().read(key, ignored -> {
                    int left = outcome == Outcome.FAILED ? rounds : Math.min(rounds - 1, MAX_USES_AFTER_RENEWAL);
                    environment.storage().uses().set(new Uses.Used(key, left, true));
                    then.accept(outcome);
                }));
    }

    /** Gives a value a new version, unless it is already newer than a timestamp. */
    private record Renewal(long upToTimestamp) implements ChangeFunction<Outcome> {

        @Override
        public Step<Outcome> apply(Cell.@Nullable Live current, long wallMillis) {
            return current != null && Long.compareUnsigned(current.version().timestamp(), upToTimestamp) <= 0
                    ? new Step.Put<>(current.value(), current.expiresAtMillis(), Outcome.CHANGED)
                    : new Step.Keep<>(Outcome.UNCHANGED);
        }

        @Override
        public boolean isRewrite() {
            return true;
        }
    }

    private enum Outcome {
        CHANGED,
        UNCHANGED,
        FAILED
    }

    /** Changes a key atomically, unless its value is known to be gone. */
    private void change(Key key, ChangeFunction<Outcome> change, Consumer<Outcome> then) {
        Storage.ReadOutcome.Found here = environment.storage().readAtOnce(key);
        if (here != null && Cell.visible(here.cell(), environment.clock().wallMillis()) == null) {
            then.accept(Outcome.UNCHANGED);
            return;
        }
        quorum.changeInBackground(
                key,
                change,
                outcome ->
                        then.accept(outcome instanceof CasOutcome.Done<Outcome> done ? done.answer() : Outcome.FAILED));
    }

    /** Work on many values, some at a time, behind whatever else there is to do. */
    private final class InTurn<T> {

        private final ListIterator<T> left;
        private final IntSupplier limit;
        private final BiConsumer<T, Consumer<Outcome>> work;
        private final IntConsumer then;
        private int workers = AT_ONCE;
        private int changed;

        InTurn(List<T> all, IntSupplier limit, BiConsumer<T, Consumer<Outcome>> work, IntConsumer then) {
            this.left = all.listIterator();
            this.limit = limit;
            this.work = work;
            this.then = then;
        }

        void begin() {
            for (int worker = 0; worker < AT_ONCE; worker++) {
                next();
            }
        }

        private void next() {
            if (left.hasNext() && left.nextIndex() < limit.getAsInt()) {
                work.accept(left.next(), outcome -> {
                    changed += outcome == Outcome.CHANGED ? 1 : 0;
                    environment.timers().after(Duration.ZERO, this::next);
                });
            } else if (--workers == 0) {
                then.accept(changed);
            }
        }
    }
}
