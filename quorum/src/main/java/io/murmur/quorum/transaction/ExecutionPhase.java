package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.timing.WaitCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs the functions of a {@link Transaction} one after another, each on the uncommitted changes of the earlier ones.
 *
 * <p>The value of a key that is not locked is guessed: it is the local replica's if that is in memory, and otherwise
 * absent. After a pass over all functions, the guessed keys are locked in one round trip. The next pass starts at the
 * first function that has used a wrong guess.
 */
final class ExecutionPhase {

    /** Time after which the event loop serves other requests before the next function runs. */
    private static final long MAX_SLICE_NANOS = Duration.ofMillis(5).toNanos();

    /**
     * Number of passes after which the first function with a wrong guess, and those after it, are moved to another
     * transaction, so that the earlier functions can commit.
     */
    private static final int MAX_SHARED_PASSES = 3;

    /**
     * If a function's first run uses too many keys, this many of its guesses are still checked, in case a wrong guess
     * was the cause.
     */
    private static final int MAX_GUESSES_OF_OVERSIZED_RUN = 1024;

    /** A guessed cell, and the index of the first run that used it. */
    private record Guess(@Nullable Cell cell, int run) {}

    private final Transaction transaction;
    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final LockPhase locks;
    private final List<Run> runs = new ArrayList<>();
    private final Map<Key, Cell> changes = new LinkedHashMap<>();
    private final Map<Key, Guess> guesses = new LinkedHashMap<>();
    private Runnable next = () -> {};
    private @Nullable CompletableFuture<Void> awaitedLock;
    private long writtenBytes;
    private long elapsedNanos;

    /**
     * The earliest expiry time of a changed value whose expiry publishes an event. From then on, the remaining
     * functions are deferred, because they could overwrite the expired value without that event.
     */
    private long firstEventMillis = Cell.NEVER;

    private int passes;
    private boolean hasStarted;

    ExecutionPhase(Transaction transaction, LockPhase locks) {
        this.transaction = transaction;
        this.coordinator = transaction.coordinator();
        this.context = coordinator.context();
        this.locks = locks;
    }

    /** Runs the functions, and then {@code onDone} unless the transaction is aborted. */
    void start(Runnable onDone) {
        next = onDone;
        hasStarted = true;
        runRemaining();
    }

    boolean hasStarted() {
        return hasStarted;
    }

    /** Returns the new cell of each changed key, in stored form but without its final version. */
    Map<Key, Cell> changes() {
        return changes;
    }

    /** Returns the keys that the functions have read or written. */
    List<KeyState> usedKeys() {
        Map<Key, KeyState> locked = transaction.keys();
        if (changes.size() == locked.size()) {
            return List.copyOf(locked.values());
        }
        Set<Key> used = new LinkedHashSet<>();
        runs.forEach(run -> used.addAll(run.used));
        return used.stream()
                .map(key -> Objects.requireNonNull(locked.get(key)))
                .filter(key -> !key.isBlind() || changes.containsKey(key.key()))
                .toList();
    }

    /** Returns the time at which the last function has run, which decides what has expired. */
    long wallMillis() {
        return runs.isEmpty() ? context.wallMillis() : runs.getLast().wallMillis;
    }

    /** Returns the time at which the first function has started. */
    long firstMillis() {
        return runs.isEmpty() ? context.wallMillis() : runs.getFirst().startMillis;
    }

    /** Returns the time that the functions have taken so far. */
    long elapsedNanos() {
        return elapsedNanos;
    }

    /** Cancels the lock that a running function is waiting for, if any. */
    void cancel() {
        if (awaitedLock != null) {
            awaitedLock.cancel(false);
        }
    }

    private void runRemaining() {
        long sliceEndNanos = context.now() + MAX_SLICE_NANOS;
        List<TransactionCall<?>> calls = transaction.calls();
        while (!transaction.isOver() && runs.size() < calls.size()) {
            long now = context.now();
            if (!calls.get(runs.size()).isPending()) {
                calls.remove(runs.size());
            } else if (writtenBytes > TransactionFunction.MAX_WRITTEN_BYTES
                    || (firstEventMillis != Cell.NEVER && firstEventMillis <= context.wallMillis())
                    || guesses.size() > TransactionFunction.MAX_KEYS) {
                deferRemaining();
            } else if (now - sliceEndNanos > 0) {
                context.timers().after(Duration.ZERO, this::runRemaining);
                return;
            } else if (!new Run(calls.get(runs.size()), now).start()) {
                locks.lockPeers();
                return;
            }
        }
        if (!transaction.isOver()) {
            recordWaitsForLaterRuns();
            locks.acquireAndRead(guesses.keySet(), this::checkGuesses);
        }
    }

    private void recordWaitsForLaterRuns() {
        for (int index = 0; index < runs.size() - 1; index++) {
            Run run = runs.get(index);
            run.call.addWait(WaitCause.QUEUE, run.endNanos, runs.getLast().endNanos);
        }
    }

    private void deferRemaining() {
        List<TransactionCall<?>> remaining =
                transaction.calls().subList(runs.size(), transaction.calls().size());
        coordinator.resubmit(List.copyOf(remaining), Duration.ZERO, false);
        remaining.clear();
    }

    private void checkGuesses() {
        int firstWrong = runs.size();
        for (Map.Entry<Key, Guess> guess : guesses.entrySet()) {
            Cell found = Objects.requireNonNull(transaction.keys().get(guess.getKey()))
                    .current();
            if (!isSameValue(guess.getValue().cell(), found)) {
                firstWrong = Math.min(firstWrong, guess.getValue().run());
            }
        }
        guesses.clear();
        if (firstWrong == runs.size()) {
            next.run();
            return;
        }
        context.counters().add(QuorumCounter.TRANSACTION_RERUNS, runs.size() - firstWrong);
        runs.get(firstWrong).call.countWrongRun();
        runs.subList(firstWrong, runs.size()).clear();
        collectChanges();
        if (++passes >= MAX_SHARED_PASSES && firstWrong > 0) {
            deferRemaining();
        }
        runRemaining();
    }

    /**
     * Returns whether a function would behave the same with the guessed cell as with the cell that was found. Ignores
     * the versions of absent keys.
     */
    private boolean isSameValue(@Nullable Cell guessed, @Nullable Cell found) {
        long wallMillis = context.wallMillis();
        return found instanceof Cell.Live
                ? (guessed != null && Cell.compare(guessed, found) == 0)
                : (!(guessed instanceof Cell.Live)
                        && MessageStamps.recent(guessed, wallMillis) == MessageStamps.recent(found, wallMillis));
    }

    private void collectChanges() {
        changes.clear();
        writtenBytes = 0;
        firstEventMillis = Cell.NEVER;
        runs.forEach(this::addChanges);
    }

    private void addChanges(Run run) {
        changes.putAll(run.writes);
        writtenBytes += run.bytes;
        run.writes.forEach((key, cell) -> {
            if (context.expiry().needsEvent(key, cell, Cell.LATEST_EXPIRY)) {
                firstEventMillis = Math.min(firstEventMillis, cell.originalExpiry());
            }
        });
    }

    /** One run of a function. Its view may be used on another thread while the shard waits for the run to end. */
    private final class Run implements TransactionView {
        private final TransactionCall<?> call;
        private final long startNanos;
        private final Set<Key> used = new LinkedHashSet<>();
        private final Map<Key, Cell> writes = new LinkedHashMap<>();
        private final List<Key> guessed = new ArrayList<>();
        private final Set<Key> untagged = new HashSet<>();
        private final long startMillis = context.wallMillis();
        private long wallMillis = startMillis;
        private long bytes;
        private long endNanos;
        private boolean isStarting = true;
        private boolean hasEnded;
        /** Whether the run has depended on a cell that was not read. */
        private boolean needsBlindKey;

        Run(TransactionCall<?> call, long startNanos) {
            this.call = call;
            this.startNanos = startNanos;
        }

        /** Starts the function. Returns true if it has ended, and otherwise continues the phase when it does. */
        boolean start() {
            if (!runs.isEmpty()) {
                call.addWait(WaitCause.QUEUE, runs.getFirst().startNanos, startNanos);
            }
            call.run(this, coordinator.router(), this::end);
            isStarting = false;
            return hasEnded;
        }

        private void end() {
            hasEnded = true;
            if (transaction.isOver()) {
                return;
            }
            endNanos = context.now();
            elapsedNanos += endNanos - startNanos;
            if (passes > 0 || call.isRepeated()) {
                call.addWait(WaitCause.CONFLICT, startNanos, endNanos);
            }
            Failure rejection = null;
            if (used.size() > TransactionFunction.MAX_KEYS) {
                rejection = TransactionCall.TOO_MANY_KEYS;
                dropGuesses(call.wrongRuns() == 0 ? MAX_GUESSES_OF_OVERSIZED_RUN : 0);
            }
            for (Key key : guessed) {
                Failure ofKey = coordinator.rejection(key, transaction.level());
                if (ofKey != null) {
                    rejection = ofKey;
                    guesses.remove(key);
                    used.remove(key);
                }
            }
            rejection = rejection == null && !call.isRejected() ? toStoredForm() : rejection;
            if (needsBlindKey) {
                call.onBlindKeyRead();
                transaction.abort(Duration.ZERO);
                return;
            }
            if (rejection != null) {
                call.reject(rejection);
            }
            if (call.isRejected()) {
                writes.clear();
                bytes = 0;
            }
            call.stampMessages(writes);
            call.setDiscoveredKeys(used);
            runs.add(this);
            addChanges(this);
            if (!isStarting) {
                runRemaining();
            }
        }

        /**
         * Forgets all but the first {@code kept} guesses of this run, so that the keys of the others are not locked.
         */
        private void dropGuesses(int kept) {
            while (guessed.size() > kept) {
                guesses.remove(guessed.getLast());
                used.remove(guessed.removeLast());
            }
        }

        /** Gives the written cells their tags and a new version, or returns why they exceed a limit. */
        private @Nullable Failure toStoredForm() {
            Version version = coordinator.stamp();
            for (Map.Entry<Key, Cell> write : writes.entrySet()) {
                Cell replaced = stored(write.getKey());
                long stamp = MessageStamps.recent(replaced, wallMillis);
                if (!(write.getValue() instanceof Cell.Live live)) {
                    write.setValue(new Cell.Tombstone(version).withMessageStamp(stamp));
                    continue;
                }
                Cell.Live previous = Cell.visible(replaced, wallMillis);
                needsBlindKey |= !untagged.contains(write.getKey()) && isUnknown(write.getKey());
                TypedValue value = untagged.contains(write.getKey())
                        ? live.value()
                        : TagEnvelope.wrap(live.value(), TagEnvelope.tags(previous));
                Failure rejection = context.limits().replacementRejection(write.getKey(), value, previous);
                if (rejection != null) {
                    // A full cache would accept a value that is no larger than the previous one.
                    needsBlindKey |= isUnknown(write.getKey());
                    return rejection;
                }
                bytes += value.length();
                Cell.Live cell = new Cell.Live(version, live.expiresAtMillis(), value);
                Cell updated = context.limits().updatedCell(write.getKey(), previous, cell);
                Cell compressed = context.compressor().compress(write.getKey(), previous, updated);
                write.setValue(compressed.withMessageStamp(stamp));
            }
            return bytes <= TransactionFunction.MAX_WRITTEN_BYTES
                    ? null
                    : new Failure.BadRequest("transaction too large: it writes " + Units.exactBytes(bytes)
                            + "; at most " + Units.bytes(TransactionFunction.MAX_WRITTEN_BYTES)
                            + " are allowed, so split it into smaller steps");
        }

        /** Returns a key's cell before this run. */
        private @Nullable Cell stored(Key key) {
            Cell changed = changes.get(key);
            if (changed != null) {
                return changed;
            }
            KeyState state = transaction.keys().get(key);
            if (state != null) {
                return state.current();
            }
            Guess guess = guesses.get(key);
            if (guess == null) {
                guess = new Guess(localCell(key), runs.size());
                guesses.put(key, guess);
                guessed.add(key);
            }
            return guess.cell();
        }

        /** Returns whether a key was locked without being read, and no earlier run has overwritten it. */
        private boolean isUnknown(Key key) {
            KeyState state = locks.hasBlindKeys() ? transaction.keys().get(key) : null;
            return state != null && state.isBlind() && !changes.containsKey(key);
        }

        private @Nullable Cell localCell(Key key) {
            ReadOutcome.Found local =
                    coordinator.router().isOnShardOf(key) ? context.replica().readFromMemory(key, false) : null;
            return local == null || TagEnvelope.isEnvelope(local.cell()) ? null : local.cell();
        }

        @Override
        public long wallMillis() {
            return wallMillis;
        }

        @Override
        public Cell get(Key key) {
            Cell written = writes.get(key);
            if (written != null) {
                return Cell.valueOrTombstone(written, wallMillis);
            }
            used.add(key);
            needsBlindKey |= isUnknown(key);
            return TagEnvelope.unwrap(
                    ExpiringValue.recordExpiries(Cell.valueOrTombstone(stored(key), wallMillis), wallMillis));
        }

        @Override
        public void put(Key key, Cell cell) {
            used.add(key);
            stored(key);
            writes.put(key, cell);
        }

        @Override
        public boolean hasUncommittedChange(Key key) {
            return changes.containsKey(key);
        }

        @Override
        public boolean hasTags(Key key) {
            needsBlindKey |= isUnknown(key);
            return TagEnvelope.isEnvelope(Cell.visible(stored(key), wallMillis));
        }

        @Override
        public void dropTags(Key key) {
            if (isUnknown(key) || hasTags(key)) {
                untagged.add(key);
            }
        }

        @Override
        public boolean isLocked(Key key) {
            return transaction.keys().containsKey(key);
        }

        @Override
        public CompletableFuture<Void> lock(List<Key> keys) {
            CompletableFuture<Void> locked = new CompletableFuture<>();
            coordinator.router().execute(() -> {
                awaitedLock = locked;
                used.addAll(keys);
                // Record the keys now, so that a failure of one of them is attributed to this request, and a restart
                // locks them all together.
                call.setDiscoveredKeys(used);
                for (Key key : keys) {
                    Failure rejection = coordinator.rejection(key, transaction.level());
                    if (rejection != null) {
                        transaction.fail(key, rejection);
                    }
                }
                if (transaction.isOver()) {
                    cancel();
                } else {
                    locks.acquireAndRead(keys, () -> {
                        wallMillis = call.isInteractive() ? context.wallMillis() : wallMillis;
                        locked.complete(null);
                    });
                }
            });
            return locked;
        }

        @Override
        public int wrongRuns() {
            return call.wrongRuns();
        }

        @Override
        public boolean hasFailed() {
            return call.isCompleted();
        }
    }
}
