package io.murmur.datatypes.page;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionFunction.Changed;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.page.RootAdmission.Placed;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.protocol.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Submits an atomic operation or a transaction until it is no longer postponed, and then flushes its new pages.
 *
 * <p>The result of a wrapped function is a {@link Postponed}, a {@link WithPages}, or the caller's own result, so that
 * runs without a root allocate nothing.
 *
 * @param <R> the result type of the caller's function
 */
@SuppressWarnings("unchecked")
abstract class AtomicAttempt<R> implements Consumer<CasOutcome<Object>> {
    private final AtomicExecutor operation;
    private final Consistency level;
    private final long deadlineNanos;
    private final Consumer<CasOutcome<R>> callback;
    private @Nullable RootAdmission admission;
    private long sinceNanos;
    private boolean hasRun;

    private record WithPages(Object result, Map<Key, List<Page>> unflushed) {}

    AtomicAttempt(AtomicExecutor operation, Consistency level, long deadlineNanos, Consumer<CasOutcome<R>> callback) {
        this.operation = operation;
        this.level = level;
        this.deadlineNanos = deadlineNanos;
        this.callback = callback;
    }

    /** Submits the wrapped function, with this object as its callback. */
    abstract void submit(long startNanos);

    void start(long startNanos) {
        sinceNanos = startNanos;
        submit(startNanos);
    }

    @Override
    public void accept(CasOutcome<Object> outcome) {
        if (outcome instanceof CasOutcome.Done<Object> done && done.result() instanceof Postponed postponed) {
            requests().whenDone(postponed.startWork(), ignored -> resubmit(), this::fail);
        } else if (outcome instanceof CasOutcome.Done<Object> done && done.result() instanceof WithPages committed) {
            committed.unflushed.forEach(
                    (key, pages) -> requests().store().flusher().start(key, level, pages));
            complete(new CasOutcome.Done<>((R) committed.result, done.version(), done.holders()));
        } else {
            complete((CasOutcome<R>) outcome);
        }
    }

    private void resubmit() {
        if (requests().remainingTime().isPositive()) {
            start(operation.rerunNanos(sinceNanos));
        } else {
            fail(new Failure.Timeout(0, 1, Failure.Effect.NONE));
        }
    }

    private void fail(Failure failure) {
        complete(new CasOutcome.Failed<>(failure));
    }

    private void complete(CasOutcome<R> outcome) {
        operation.startRun(false);
        operation.unpin();
        callback.accept(outcome);
    }

    private PageRequests requests() {
        return operation.requests(deadlineNanos);
    }

    final RootAdmission admission() {
        if (admission == null) {
            admission = new RootAdmission(operation, requests(), level);
        }
        return admission;
    }

    final void startRun() {
        operation.startRun(hasRun);
        hasRun = true;
    }

    /** Converts an exception into a result. Even a failure waits for the commit, because the input may be stale. */
    final Postponed postpone(RuntimeException thrown) {
        return switch (thrown) {
            case Postponed postponed -> postponed;
            case MissingPages missing -> new Postponed(() -> operation.pinned().fetch(missing, requests()));
            default -> new Postponed(() -> CompletableFuture.failedFuture(thrown));
        };
    }

    TransactionFunction<Object> wrap(List<Key> keys, TransactionFunction<R> function) {
        return (current, wallMillis) -> {
            startRun();
            return run(keys, (TransactionFunction<Object>) function, current, wallMillis);
        };
    }

    private Changed<Object> run(
            List<Key> keys, TransactionFunction<Object> function, List<Cell> current, long wallMillis) {
        try {
            Changed<Object> changed = function.apply(current, wallMillis);
            TransactionFunction.Extension<Object> more = changed.extension();
            if (more != null) {
                return Changed.needing(more.keys(), (cells, now) -> run(more.keys(), more.function(), cells, now));
            }
            for (Cell cell : changed.next()) {
                if (cell instanceof Cell.Live live && live.value().isPaged()) {
                    return admit(keys, current, changed);
                }
            }
            return changed;
        } catch (RuntimeException e) {
            return new Changed<>(current, postpone(e));
        }
    }

    @SuppressWarnings("ReferenceEquality") // A function returns the same instance for an unchanged key.
    private Changed<Object> admit(List<Key> keys, List<Cell> current, Changed<Object> changed) {
        Map<CollectionId, Placed> before = rootsById(keys, current);
        List<Cell> next = new ArrayList<>(changed.next());
        Map<Key, List<Page>> unflushed = new LinkedHashMap<>();
        Map<Key, Key> newOwners = new HashMap<>();
        Set<CollectionId> ids = new HashSet<>();
        for (int index = 0; index < keys.size(); index++) {
            StoredRoot root = RootSteps.rootOf(next.get(index));
            if (root == null) {
                continue;
            }
            Key key = keys.get(index);
            Placed previous = before.get(root.id());
            if (!ids.add(root.id())
                    || (previous != null && !previous.key().cache().equals(key.cache()))) {
                throw new PageException(new Failure.BadRequest("the collection '" + key
                        + "' cannot share its pages with another key or cache; copy its elements instead"));
            }
            if (previous != null && !previous.key().equals(key)) {
                newOwners.put(PageKeys.owner(key.cache(), root.id()), key);
            }
            if (next.get(index) != current.get(index) && next.get(index) instanceof Cell.Live live) {
                TypedValue value = admission().admit(new Placed(key, root), current.get(index), previous, unflushed);
                next.set(index, live.withValue(value));
            }
        }
        Object result = new WithPages(changed.result(), unflushed);
        if (newOwners.isEmpty()) {
            return new Changed<>(next, result);
        }
        List<Key> all = Stream.concat(keys.stream(), newOwners.keySet().stream())
                .sorted()
                .toList();
        return Changed.needing(all, (cells, now) -> {
            List<Cell> merged = new ArrayList<>(cells);
            for (int index = 0; index < all.size(); index++) {
                Key owner = newOwners.get(all.get(index));
                int original = Collections.binarySearch(keys, all.get(index));
                if (owner != null) {
                    merged.set(index, OwnerRecord.moved(cells.get(index), owner));
                } else if (next.get(original) != current.get(original)) {
                    merged.set(index, next.get(original));
                }
            }
            return new Changed<>(merged, result);
        });
    }

    private static Map<CollectionId, Placed> rootsById(List<Key> keys, List<Cell> cells) {
        Map<CollectionId, Placed> roots = new HashMap<>();
        for (int index = 0; index < keys.size(); index++) {
            StoredRoot root = RootSteps.rootOf(cells.get(index));
            if (root != null) {
                roots.put(root.id(), new Placed(keys.get(index), root));
            }
        }
        return roots;
    }

    /** An atomic operation. It is its own wrapped function, which saves an allocation per command. */
    abstract static class SingleKey<R> extends AtomicAttempt<R> implements UpdateFunction.OfCell<Object> {
        private final Key key;
        private final UpdateFunction<Object> function;

        /** Paxos may apply a function several times to one value. A run that was postponed would get no further. */
        private @Nullable PostponedRun postponed;

        private record PostponedRun(TypedValue input, Update<Object> step) {}

        SingleKey(
                AtomicExecutor operation,
                Key key,
                Consistency level,
                long deadlineNanos,
                UpdateFunction<R> function,
                Consumer<CasOutcome<R>> callback) {
            super(operation, level, deadlineNanos, callback);
            this.key = key;
            this.function = (UpdateFunction<Object>) function;
        }

        @Override
        void start(long startNanos) {
            postponed = null;
            super.start(startNanos);
        }

        @Override
        public Update<Object> applyToCell(Cell current, long wallMillis) {
            if (postponed != null
                    && current instanceof Cell.Live live
                    && live.value().equals(postponed.input())) {
                return postponed.step();
            }
            startRun();
            try {
                Update<Object> step = function.applyToCell(current, wallMillis);
                if (!(step instanceof Update.Put<Object> put) || !put.value().isPaged()) {
                    return step;
                }
                StoredRoot root = StoredRoot.of(put.value());
                Placed previous = rootsById(List.of(key), List.of(current)).get(root.id());
                Map<Key, List<Page>> unflushed = new HashMap<>();
                TypedValue value = admission().admit(new Placed(key, root), current, previous, unflushed);
                return new Update.Put<>(value, put.expiresAtMillis(), new WithPages(put.result(), unflushed));
            } catch (RuntimeException e) {
                Update<Object> step = new Update.Keep<>(postpone(e));
                if (current instanceof Cell.Live live) {
                    postponed = new PostponedRun(live.value(), step);
                }
                return step;
            }
        }

        @Override
        public boolean isFinal(Object result) {
            return !(result instanceof Postponed);
        }

        @Override
        public byte @Nullable [] encodeResult(Object result) {
            return function.encodeResult(result instanceof WithPages committed ? committed.result : result);
        }

        @Override
        public Object decodeResult(byte @Nullable [] encoded) {
            return function.decodeResult(encoded);
        }

        @Override
        public boolean isRewrite() {
            return function.isRewrite();
        }

        @Override
        public boolean isDeletion() {
            return function.isDeletion();
        }

        @Override
        public boolean expectsFollowUp() {
            return function.expectsFollowUp();
        }

        @Override
        public List<TagGeneration> nextTags(List<TagGeneration> current) {
            return function.nextTags(current);
        }

        @Override
        public boolean usesStoredForm() {
            return function.usesStoredForm();
        }
    }
}
