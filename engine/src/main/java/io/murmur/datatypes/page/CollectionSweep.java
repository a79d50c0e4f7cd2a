package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.spi.Loop;
import io.murmur.spi.Storage;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the unreachable pages of one collection in rounds, which must be at least {@link PageSettings#grace} apart.
 * Each round deletes the garbage that the previous round has found. Several nodes may sweep a collection concurrently.
 * Confined to the event loop of the slot that stores the pages.
 */
final class CollectionSweep {
    /**
     * The level of the sweeper's atomic operations. Its quorums intersect the majorities of SERIAL and of every
     * region's LOCAL_SERIAL. In a single region, it equals SERIAL.
     */
    static final Consistency LEVEL = Consistency.EACH_QUORUM;

    private final PageStore store;
    private final Storage storage;
    private final Loop loop;
    private final String cache;
    private final CollectionId id;
    private final Key ownerKey;

    private @Nullable Reachability previous;

    /** The deletion of the owner record, if the previous round found no root. */
    private OwnerRecord.@Nullable Retire retirement;

    private @Nullable Clean clean;
    private boolean isDeleted;

    /** Pages below this number are not scanned again, unless one arrives late. */
    private long scannedNumber;

    private long sweptBytes = Long.MAX_VALUE;
    private boolean hasLatePage;
    private boolean isWrittenDuringRound;

    /**
     * Describes the root of a collection that has no garbage.
     *
     * @param expiresAtMillis when the root expires
     */
    record Clean(Key key, Version lastChange, long expiresAtMillis) {}

    CollectionSweep(PageStore store, Storage storage, Key ownerKey, CollectionId id) {
        this.store = store;
        this.storage = storage;
        this.loop = store.cluster().loopOf(ownerKey);
        this.cache = SystemCache.parentOf(ownerKey.cache());
        this.id = id;
        this.ownerKey = ownerKey;
    }

    /** Records that the local replica has stored a page, or the owner record if {@code name} is null. */
    void onWrite(@Nullable PageName name) {
        hasLatePage |= name != null && name.number() < scannedNumber;
        isWrittenDuringRound = true;
    }

    /**
     * Returns the root that the last round found without garbage, or null if garbage may exist. If the result is not
     * null, the next round may start at any time.
     */
    @Nullable
    Clean clean() {
        return isWrittenDuringRound ? null : clean;
    }

    /**
     * Returns whether the collection still exists, is smaller than {@code bytes}, and the last round has deleted its
     * known garbage.
     */
    boolean isSweptAndSmallerThan(long bytes) {
        return sweptBytes < bytes;
    }

    /** Returns whether nothing is left of the collection. */
    boolean isDeleted() {
        return isDeleted && !isWrittenDuringRound;
    }

    /** Runs a round, which is a single read if the collection is still clean. */
    CompletableFuture<Void> run() {
        Clean known = clean();
        if (known == null || known.expiresAtMillis <= store.clock().wallMillis()) {
            return sweep();
        }
        return requests()
                .get(known.key)
                .thenCompose(cell -> cell.isPresent() && cell.get().lastChange().equals(known.lastChange)
                        ? completedFuture(null)
                        : sweep());
    }

    private CompletableFuture<Void> sweep() {
        clean = null;
        isDeleted = false;
        sweptBytes = Long.MAX_VALUE;
        isWrittenDuringRound = false;
        return read(ownerKey, false)
                .thenCompose(cell -> cell.isPresent()
                        ? sweepOwned(cell.get())
                        : read(ownerKey, true)
                                .thenCompose(fenced -> fenced.isEmpty()
                                        ? deleteAll(this::deleteOwnerlessPages)
                                        : completedFuture(null)));
    }

    private CompletableFuture<Void> sweepOwned(Cell.Live ownerCell) {
        OwnerRecord owner = OwnerRecord.of(ownerCell);
        if (store.clock().wallMillis() < owner.leaseEndMillis()) {
            return completedFuture(null);
        }
        Key key = new Key(cache, owner.key());
        boolean wasAbsent = retirement != null && retirement.matches(ownerCell);
        return read(key, wasAbsent).thenCompose(cell -> {
            if (Fallback.of(cell.orElse(null)) != null) {
                // Delete nothing yet. The fallback may need pages that the root does not, even pages of another
                // collection.
                retirement = null;
                return store.fallbacks().resolve(key, LEVEL);
            }
            StoredRoot root = RootSteps.rootOf(cell.orElse(null));
            if (root != null && root.id().equals(id)) {
                retirement = null;
                return sweepLive(key, cell.orElseThrow(), root);
            }
            retirement = new OwnerRecord.Retire(ownerCell);
            return wasAbsent
                    ? requests()
                            .step(ownerKey, LEVEL, retirement)
                            .thenCompose(isRetired ->
                                    isRetired ? deleteAll(this::deleteGarbagePages) : completedFuture(null))
                    : completedFuture(null);
        });
    }

    /**
     * Deletes all pages of a collection that has no owner record. Checks again before each batch that the record is
     * absent, because the first flush of a new collection may have created it meanwhile.
     */
    private CompletableFuture<Void> deleteAll(Function<List<Storage.KeyedCell>, CompletableFuture<Void>> delete) {
        return scanCells(
                        0,
                        Long.MAX_VALUE,
                        pages -> read(ownerKey, false).thenCompose(owner -> {
                            isWrittenDuringRound |= owner.isPresent();
                            return owner.isEmpty() ? delete.apply(pages) : completedFuture(null);
                        }))
                .thenRun(() -> isDeleted = true);
    }

    private CompletableFuture<Void> deleteGarbagePages(List<Storage.KeyedCell> pages) {
        return requests().delete(cache, namesOf(pages));
    }

    /**
     * Deletes pages whose owner record was already absent when this round started. If the record was lost when a node
     * was fenced, a root may still have the pages inline, and flush them again. An unconditional deletion could
     * overwrite that flush, so each page is then deleted only if it has not been written again.
     */
    private CompletableFuture<Void> deleteOwnerlessPages(List<Storage.KeyedCell> pages) {
        if (store.cluster().ring().fenced().isEmpty()) {
            return deleteGarbagePages(pages);
        }
        return CompletableFuture.allOf(pages.stream()
                .map(page -> requests()
                        .step(page.key(), LEVEL, new PageDeletion(((Cell.Live) page.cell()).lastChange()))
                        .thenAccept(isGone -> isWrittenDuringRound |= !isGone))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> sweepLive(Key key, Cell.Live cell, StoredRoot root) {
        store.flusher().start(key, LEVEL, root);
        Reachability.Reader reader = names -> requests().readFirst(key, names, Long.MAX_VALUE);
        Reachability before = previous;
        CompletableFuture<Reachability> marking =
                before == null || hasLatePage ? Reachability.of(root, reader) : before.advanceTo(root, reader);
        return marking.thenCompose(now -> deleteGarbage(before, now).thenCompose(done -> {
            previous = now;
            if (before != null) {
                sweptBytes = root.totalBytes();
            }
            if (now.firstNumber() == 0) {
                scannedNumber = 0;
                hasLatePage = false;
            }
            boolean isIdle = now.isUnchanged() && root.inlineBytes() == 0;
            return isIdle ? finish(key, cell, root) : completedFuture(null);
        }));
    }

    private CompletableFuture<Void> deleteGarbage(@Nullable Reachability before, Reachability now) {
        if (before == null) {
            return completedFuture(null);
        }
        scannedNumber = before.nextNumber();
        Function<List<PageName>, CompletableFuture<Void>> delete = names -> requests()
                .delete(
                        cache,
                        names.stream()
                                .filter(name -> !before.mayUse(name) && !now.mayUse(name))
                                .toList());
        return PageRequests.inSequence(Lists.partition(before.replaced(), PageRequests.MAX_BATCH), delete)
                .thenCompose(done -> scan(before.firstNumber(), before.nextNumber(), delete));
    }

    /**
     * Marks an idle collection as clean. If a failed change has left pages above the root's next page number, raises
     * that number instead, so that later rounds delete those pages.
     */
    private CompletableFuture<Void> finish(Key key, Cell.Live cell, StoredRoot root) {
        return scan(root.nextPageNumber(), Long.MAX_VALUE, names -> {
                    isWrittenDuringRound = true;
                    return requests()
                            .step(key, LEVEL, new RootSteps.SkipNumbers(names.getLast()))
                            .thenRun(() -> {});
                })
                .thenRun(() -> clean = new Clean(key, cell.lastChange(), cell.expiresAtMillis()));
    }

    /** Runs an action on batches of the local replica's pages whose numbers are in {@code [from, to)}. */
    private CompletableFuture<Void> scan(long from, long to, Function<List<PageName>, CompletableFuture<Void>> action) {
        return scanCells(from, to, pages -> action.apply(namesOf(pages)));
    }

    private static List<PageName> namesOf(List<Storage.KeyedCell> pages) {
        return pages.stream()
                .map(page -> Objects.requireNonNull(PageKeys.nameOf(page.key())))
                .toList();
    }

    private CompletableFuture<Void> scanCells(
            long from, long to, Function<List<Storage.KeyedCell>, CompletableFuture<Void>> action) {
        return from == to
                ? completedFuture(null)
                : scanCells(PageKeys.before(cache, id, from), PageKeys.before(cache, id, to), 8, action);
    }

    private CompletableFuture<Void> scanCells(
            Key after, Key end, int limit, Function<List<Storage.KeyedCell>, CompletableFuture<Void>> action) {
        CompletableFuture<Storage.ScanOutcome> scanned = new CompletableFuture<>();
        storage.scan(id.slot(), id.slot(), after, limit, outcome -> loop.execute(() -> scanned.complete(outcome)));
        return scanned.thenCompose(outcome -> {
            if (outcome instanceof Storage.ScanOutcome.Refused refused) {
                throw new PageException(new Failure.StorageFailed(refused.detail(), Failure.Effect.NONE));
            }
            Storage.ScanOutcome.CellPage page = (Storage.ScanOutcome.CellPage) outcome;
            List<Storage.KeyedCell> pages = page.entries().stream()
                    .filter(entry ->
                            entry.cell() instanceof Cell.Live && entry.key().compareTo(end) < 0)
                    .toList();
            CompletableFuture<Void> handled = pages.isEmpty() ? completedFuture(null) : action.apply(pages);
            Key last = page.continueAfter();
            return last != null && last.compareTo(end) < 0
                    ? handled.thenCompose(done -> scanCells(last, end, PageRequests.MAX_BATCH, action))
                    : handled;
        });
    }

    private CompletableFuture<Optional<Cell.Live>> read(Key key, boolean isFence) {
        return requests().step(key, LEVEL, new RootSteps.Read(isFence));
    }

    private PageRequests requests() {
        return PageRequests.inBackground(store, loop);
    }
}
