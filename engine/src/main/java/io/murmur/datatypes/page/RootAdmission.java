package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.InlinePage;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.Failure;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the roots that one request is about to commit. It enforces the size limits, determines which pages and leases
 * must be written before the commit, and removes the inline pages that are already durable. Not thread-safe.
 */
final class RootAdmission {
    private final AtomicExecutor operation;
    private final Supplier<PageRequests> requests;
    private final PageStore store;
    private final Consistency level;

    /**
     * The uncommitted collections whose pages this request protects from the sweeper with a lease, each with the key in
     * its {@link OwnerRecord}.
     */
    private final Map<CollectionId, Key> leased = new HashMap<>();

    /** Whether each existing collection has an owner record, if that is known. */
    private final Map<CollectionId, Boolean> hasOwner = new HashMap<>();

    private final Set<PageName> written = new HashSet<>();

    /** The end of the first lease, on the monotonic clock. */
    private volatile OptionalLong leaseEndNanos = OptionalLong.empty();

    /** A root and the key that holds it. */
    private record Placed(Key key, StoredRoot root) {}

    RootAdmission(AtomicExecutor operation, Supplier<PageRequests> requests, Consistency level) {
        this.operation = operation;
        this.requests = requests;
        this.store = operation.store();
        this.level = level;
    }

    /**
     * Returns whether the sweeper keeps the pages of this request's new collections until a time on the monotonic
     * clock. Thread-safe.
     */
    boolean areLeasesValidAt(long nanos) {
        OptionalLong end = leaseEndNanos;
        return end.isEmpty() || end.getAsLong() - nanos > 0;
    }

    /**
     * Starts checking the roots that one run has written.
     *
     * @param isInTransaction whether {@link Change#prepare} runs while the keys are locked, instead of between two
     *     Paxos operations
     */
    Change newChange(boolean isInTransaction) {
        return new Change(isInTransaction);
    }

    /** The roots of one run. Its methods throw {@link PageException} if a root is too large, or its cache is full. */
    final class Change {
        private final boolean isInTransaction;
        private final Map<Key, StoredRoot> unflushed = new LinkedHashMap<>();
        private final List<Supplier<CompletableFuture<Void>>> work = new ArrayList<>();

        private Change(boolean isInTransaction) {
            this.isInTransaction = isInTransaction;
        }

        /**
         * Returns whether the values that {@code admit} or {@link #admitAll} has returned can be committed. If not,
         * call {@link #prepare}, and then check the roots again with a new change.
         */
        boolean isReady() {
            return work.isEmpty();
        }

        /** Writes the pages and leases that must precede the commit. Call it on the caller's event loop. */
        CompletableFuture<?> prepare() {
            return PageRequests.inSequence(work, Supplier::get);
        }

        /** Returns the roots whose inline pages must be flushed after the commit. */
        Map<Key, StoredRoot> unflushed() {
            return unflushed;
        }

        /**
         * Returns the cells to commit for the roots of a transaction, and for the owner records of the roots that it
         * moves to another key.
         */
        Map<Key, Cell> admitAll(TransactionRun run) {
            List<Key> keys = List.copyOf(run.keys());
            Map<CollectionId, Placed> before = new HashMap<>();
            for (Key key : keys) {
                StoredRoot root = RootSteps.rootOf(run.read(key));
                if (root != null) {
                    before.put(root.id(), new Placed(key, root));
                }
            }
            Map<Key, Cell> cells = new LinkedHashMap<>();
            Set<CollectionId> ids = new HashSet<>();
            for (Key key : keys) {
                Cell cell = run.written(key) != null ? run.written(key) : run.read(key);
                if (!(cell instanceof Cell.Live live) || !live.value().isPaged()) {
                    continue;
                }
                StoredRoot root = StoredRoot.of(live.value());
                Placed previous = before.get(root.id());
                if (!ids.add(root.id())
                        || (previous != null && !previous.key.cache().equals(key.cache()))) {
                    throw new PageException(new Failure.BadRequest("the collection '" + key
                            + "' cannot share its pages with another key or cache; copy its elements instead"));
                }
                boolean isMoved = previous != null && !previous.key.equals(key);
                if (previous != null && isMoved && !store.cluster().ring().hasOneRegion()) {
                    // Another region may keep the root at its old key, so the pages must stay with that key.
                    live = live.withValue(operation.copy(root, previous.key, key, level));
                    run.put(key, live);
                    root = StoredRoot.of(live.value());
                    previous = null;
                } else if (isMoved) {
                    Key owner = PageKeys.owner(key.cache(), root.id());
                    cells.put(owner, OwnerRecord.moved(run.get(owner), key));
                }
                if (run.written(key) != null) {
                    cells.put(key, live.withValue(admit(new Placed(key, root), run.original(key), previous)));
                }
            }
            return cells;
        }

        /** Returns the value to commit for the root that replaces a key's cell. */
        TypedValue admit(Key key, TypedValue value, Cell replaced) {
            StoredRoot root = StoredRoot.of(value);
            StoredRoot old = RootSteps.rootOf(replaced);
            boolean isSame = old != null && old.id().equals(root.id());
            return admit(new Placed(key, root), replaced, old != null && isSame ? new Placed(key, old) : null);
        }

        /**
         * Returns the value to commit for a root, which omits the inline pages that are durable. If some region may
         * lack those pages, the root carries a {@link Fallback}.
         *
         * @param previous the root with the same id before the change, or null if there was none
         */
        private TypedValue admit(Placed next, Cell replaced, @Nullable Placed previous) {
            boolean isString = next.root.value().isPagedString();
            if (store.cluster().isFull(next.key) && grows(next.root, replaced, previous)) {
                throw new PageException(new Failure.CacheFull(next.key.cache()));
            }
            CollectionId id = next.root.id();
            boolean isUploaded = previous == null && (leased.containsKey(id) || !operation.hasCreated(id));
            if (isUploaded && !Objects.equals(next.key, leased.get(id))) {
                if (operation.hasCreated(id)) {
                    // An earlier run has written pages under this id, but for another key. Restart with a new id.
                    operation.discardIds();
                    throw new RunResult.Restart(() -> CompletableFuture.completedFuture(null)).toException();
                }
                work.add(() -> requests.get()
                        .renewUpload(next.key, id, level, newLease())
                        .thenRun(() -> leased.put(id, next.key)));
                return next.root.value();
            }
            PageQuorum quorum = store.quorum(level);
            List<InlinePage> inline = next.root.inline();
            List<PageName> regional = new ArrayList<>();
            List<InlinePage> pending = new ArrayList<>();
            Set<PageName> durable = new HashSet<>();
            for (InlinePage page : inline) {
                if (!written.contains(page.name()) && !store.cache().isDurable(page.name(), quorum)) {
                    pending.add(page);
                    continue;
                }
                durable.add(page.name());
                if (!store.cache().isDurable(page.name(), PageQuorum.ALL_REGIONS)) {
                    regional.add(page.name());
                }
            }
            if (!inline.isEmpty()) {
                admitPending(next, previous, pending);
            }
            StoredRoot root = durable.isEmpty() ? next.root : StoredRoot.of(next.root.without(durable::contains));
            if (!pending.isEmpty()) {
                unflushed.put(next.key, root);
            }
            // Other nodes may have written the pages of an upload, to any quorum.
            boolean mayLackPages = !regional.isEmpty() || (previous == null && !operation.hasCreated(id));
            Fallback fallback = previous == null ? null : Fallback.of(replaced);
            if (mayLackPages && !store.cluster().ring().hasOneRegion()) {
                // A tagged string cannot be a fallback, because restoring it would lose its tags.
                boolean keepsString = isString && !operation.hasTags(next.key);
                if (isString && operation.hasCreated(id) && Fallback.isOversizedString(replaced)) {
                    throw new PageException(
                            new Failure.BadRequest(
                                    "the string '" + next.key + "' is too large to be"
                                            + " converted to pages while a region is unreachable; retry later, or replace it with SET"));
                }
                fallback = Fallback.replacing(replaced, keepsString, quorum).restamped(root, regional);
            }
            return fallback == null ? root.withFallback(null) : fallback.attachTo(root);
        }

        /** Schedules the writes that must precede a root's commit, given its inline pages that are not durable. */
        private void admitPending(Placed next, @Nullable Placed previous, List<InlinePage> pending) {
            CollectionId id = next.root.id();
            long firstNew = previous == null ? 0 : previous.root.nextPageNumber();
            long addedBytes = 0;
            long backlogBytes = 0;
            for (InlinePage page : pending) {
                requireWithinLimit(next.key, page);
                if (page.name().number() < firstNew) {
                    backlogBytes += page.length();
                } else {
                    addedBytes += page.length();
                }
            }
            requireWithinLimit(next.key, addedBytes);
            // A change that has already waited for a flush gets a higher limit, or newer changes could starve it.
            long maxBacklogBytes = store.settings().maxBacklogBytes() * (written.isEmpty() ? 1L : 8L);
            // If pages were written before the commit and the rerun has produced others, keep those inline. Writing
            // them first would not help if they depend on the time, or on a root that keeps changing.
            boolean staysInline = leased.containsKey(id)
                    && backlogBytes + addedBytes <= store.settings().maxRerunInlineBytes();
            if (previous != null && addedBytes > 0 && backlogBytes > maxBacklogBytes) {
                List<InlinePage> backlog = pending.stream()
                        .filter(page -> page.name().number() < firstNew)
                        .toList();
                work.add(
                        isInTransaction
                                ? writeWhileLocked(previous, InlinePage.toPages(backlog))
                                : () -> flush(previous, backlog));
            } else if (addedBytes > store.settings().maxInlineBytes() && !staysInline) {
                operation.pinned().reserveForWrite(addedBytes);
                List<Page> pages = InlinePage.toPages(pending);
                work.add(
                        isInTransaction && previous != null
                                ? writeWhileLocked(previous, pages)
                                : () -> writeAhead(previous == null ? next : previous, pages));
            }
        }
    }

    private static void requireWithinLimit(Key key, InlinePage page) {
        if (page.length() > Limits.VALUE_CEILING_BYTES) {
            throw new PageException(new Failure.BadRequest(
                    "an element of '" + key + "' is too large; with its name or fields, it must be below "
                            + Units.bytes(Limits.VALUE_CEILING_BYTES)));
        }
    }

    private static void requireWithinLimit(Key key, long addedBytes) {
        if (addedBytes > TransactionFunction.MAX_WRITTEN_BYTES) {
            throw new PageException(new Failure.BadRequest("the command writes more than "
                    + Units.bytes(TransactionFunction.MAX_WRITTEN_BYTES) + " to '" + key
                    + "'; split it into smaller commands"));
        }
    }

    /**
     * Returns whether a change adds data, which a full cache rejects. Removals and the conversion of a flat collection
     * do not count, although they may add a few bytes.
     */
    private static boolean grows(StoredRoot next, Cell replaced, @Nullable Placed previous) {
        if (previous == null) {
            return !(replaced instanceof Cell.Live live && live.kind().group() == TypedValue.Group.FLAT_COLLECTION);
        }
        return next.addsTo(previous.root);
    }

    private CompletableFuture<Void> flush(Placed committed, List<InlinePage> pages) {
        return store.flusher()
                .flush(committed.key, level, pages, operation.waits())
                .thenRunAsync(() -> pages.forEach(page -> written.add(page.name())), operation.loop());
    }

    /** Writes the pages of an uncommitted root. The next run produces them again, unless its input has changed. */
    private CompletableFuture<Void> writeAhead(Placed owner, List<Page> pages) {
        CollectionId id = owner.root.id();
        return requests.get()
                .updateOwner(owner.key, id, level, new OwnerRecord.Create(owner.key, newLease()))
                .thenCompose(done -> write(owner.key, pages))
                .thenRun(() -> leased.put(id, owner.key));
    }

    /**
     * Returns the work that writes pages of an existing collection during a transaction. If the owner record is
     * missing, ends the run, and creates the record after the transaction has released its keys. The transaction may
     * have locked the record, or may have seen an uncommitted rename.
     */
    private Supplier<CompletableFuture<Void>> writeWhileLocked(Placed previous, List<Page> pages) {
        CollectionId id = previous.root.id();
        Boolean isOwned = hasOwner.get(id);
        if (isOwned == null) {
            return () -> requests.get()
                    .get(PageKeys.owner(previous.key.cache(), id))
                    .thenAccept(owner -> hasOwner.put(id, owner.isPresent()));
        }
        if (isOwned) {
            return () -> write(previous.key, pages);
        }
        throw new RunResult.Restart(() -> requests.get()
                        .updateOwner(previous.key, id, level, new OwnerRecord.Create(previous.key, Duration.ZERO))
                        .thenRun(() -> hasOwner.put(id, true)))
                .toException();
    }

    /** Writes pages in batches with separate deadlines, because a large change may take longer than one timeout. */
    private CompletableFuture<Void> write(Key key, List<Page> pages) {
        return PageRequests.inSequence(
                        PageRequests.batches(pages), batch -> requests.get().write(key.cache(), level, batch))
                .thenRun(() -> pages.forEach(page -> written.add(page.name())));
    }

    /** Returns the duration of a lease that starts now, and covers the rest of the request. */
    private Duration newLease() {
        Duration remaining = requests.get().remainingTime();
        Duration lease =
                operation.mayOutliveDeadline() ? remaining.plus(store.settings().grace()) : remaining;
        if (leaseEndNanos.isEmpty()) {
            leaseEndNanos = OptionalLong.of(operation.nowNanos() + lease.toNanos());
        }
        return lease;
    }
}
