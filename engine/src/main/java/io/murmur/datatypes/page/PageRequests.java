package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads and writes pages and owner records with a common deadline. Futures complete on the given event loop, and fail
 * with a {@link PageException}. The pages of one call must belong to one collection.
 */
record PageRequests(PageStore store, Executor loop, long deadlineNanos, WaitRecorder waits) {
    /** Maximum number of pages in one request. */
    static final int MAX_BATCH = 256;

    /** Maximum number of pages in a fetch that bypasses the {@link FetchQueue}. */
    private static final int MAX_SMALL_FETCH = 4;

    private static final int MAX_BATCH_BYTES = 1 << 20;
    private static final Duration BACKGROUND_TIMEOUT = Duration.ofSeconds(4);

    /**
     * The levels at which a page is read, until one finds it. Any copy with the right checksum is correct, but only the
     * last level intersects every quorum to which the page may have been written.
     */
    private static final List<Consistency> READ_LEVELS =
            List.of(Consistency.LOCAL_ONE, Consistency.LOCAL_QUORUM, Consistency.QUORUM, Consistency.EACH_QUORUM);

    /** Returns requests for which no client waits. */
    static PageRequests inBackground(PageStore store, Executor loop) {
        return new PageRequests(
                store, loop, store.clock().monotonicNanos() + BACKGROUND_TIMEOUT.toNanos(), WaitRecorder.NONE);
    }

    PageRequests withWaits(WaitRecorder recorder) {
        return new PageRequests(store, loop, deadlineNanos, recorder);
    }

    Duration remainingTime() {
        return Duration.ofNanos(deadlineNanos - store.clock().monotonicNanos());
    }

    /** Reads pages in the given order until they exceed {@code maxBytes}, and fails if one is missing. */
    CompletableFuture<List<Page>> readFirst(Key key, List<PageName> names, long maxBytes) {
        Map<PageName, Page> found = new HashMap<>();
        BooleanSupplier isEnough = () -> bytesOf(found.values()) > maxBytes && found.containsKey(names.getFirst());
        return read(key.cache(), names, page -> found.put(page.name(), page), isEnough)
                .thenApply(done -> {
                    List<Page> first = names.stream()
                            .map(found::get)
                            .takeWhile(Objects::nonNull)
                            .toList();
                    if (first.size() < names.size() && !isEnough.getAsBoolean()) {
                        throw PageException.missing(key, names.get(first.size()));
                    }
                    return first;
                });
    }

    static long bytesOf(Collection<Page> pages) {
        return pages.stream().mapToLong(page -> page.content().length).sum();
    }

    /**
     * Reads pages, and passes each intact one to {@code onPage} until {@code isEnough} returns true. Omits missing and
     * damaged pages.
     */
    CompletableFuture<Void> read(String cache, List<PageName> names, Consumer<Page> onPage, BooleanSupplier isEnough) {
        return inSequence(
                Lists.partition(names, MAX_BATCH), batch -> read(cache, batch, READ_LEVELS, onPage, isEnough));
    }

    /**
     * Like {@link #read}, for at most {@link #MAX_BATCH} pages and a single level. Read repair copies the pages that
     * are found to a quorum of that level.
     */
    CompletableFuture<Void> readAt(Consistency level, String cache, List<PageName> names, Consumer<Page> onPage) {
        return read(cache, names, List.of(level), onPage, () -> false);
    }

    private CompletableFuture<Void> read(
            String cache,
            List<PageName> names,
            List<Consistency> levels,
            Consumer<Page> onPage,
            BooleanSupplier isEnough) {
        if (names.isEmpty() || levels.isEmpty() || isEnough.getAsBoolean()) {
            return completedFuture(null);
        }
        return get(keys(cache, names), levels.getFirst()).thenCompose(results -> {
            List<PageName> omitted = new ArrayList<>();
            List<PageName> notFound = new ArrayList<>();
            for (int index = 0; index < names.size(); index++) {
                PageName name = names.get(index);
                ClientReply.Result result = results.get(index);
                if (result instanceof ClientReply.Value value
                        && value.cell() != null
                        && name.matches(value.cell().bytes())) {
                    store.add(PageCounter.FETCHED, 1);
                    onPage.accept(new Page(name, value.cell().bytes()));
                } else if (result.equals(ClientReply.Failed.REPLY_FULL)) {
                    omitted.add(name);
                } else if (levels.size() > 1) {
                    notFound.add(name);
                } else {
                    requireSuccess(result);
                }
            }
            // Replicas also read the pages that do not fit into the reply, so request only as many at a time as fitted.
            int fitted = Math.max(1, names.size() - omitted.size());
            return inSequence(Lists.partition(omitted, fitted), batch -> read(cache, batch, levels, onPage, isEnough))
                    .thenCompose(done -> read(cache, notFound, levels.subList(1, levels.size()), onPage, isEnough));
        });
    }

    /** Reads a key at LOCAL_QUORUM. The read does not count as a use for eviction. */
    CompletableFuture<Optional<Cell.Live>> get(Key key) {
        return get(key, Consistency.LOCAL_QUORUM);
    }

    /**
     * Returns whether a collection has an owner record. If so, also copies the record to the replicas of the quorum.
     */
    CompletableFuture<Boolean> hasOwner(String cache, CollectionId id, PageQuorum quorum) {
        Key owner = PageKeys.owner(cache, id);
        // Use Paxos only with all regions. A round that omits a region could commit the absence of a record that only
        // that region has.
        return quorum.isInAllRegions()
                ? step(owner, Consistency.EACH_QUORUM, new OwnerRecord.Exists())
                : get(owner, quorum.level()).thenApply(Optional::isPresent);
    }

    private CompletableFuture<Optional<Cell.Live>> get(Key key, Consistency level) {
        return get(List.of(key), level).thenApply(results -> {
            requireSuccess(results.getFirst());
            return Optional.ofNullable(((ClientReply.Value) results.getFirst()).cell());
        });
    }

    private CompletableFuture<List<ClientReply.Result>> get(List<Key> keys, Consistency level) {
        ClientRequest request = new ClientRequest.GetAll(0, 0, deadlineNanos, keys, level, false);
        if (keys.size() <= MAX_SMALL_FETCH) {
            return call(keys.getFirst(), request);
        }
        CompletableFuture<List<ClientReply.Result>> results = new CompletableFuture<>();
        Consumer<ClientReply> onReply = reply -> loop.execute(() -> {
            store.largeFetches().onFinished();
            results.complete(((ClientReply.Many) reply).results());
        });
        waits.queueingIn(store.largeFetches()::submit, store.clock()::monotonicNanos)
                .execute(() -> store.cluster().call(keys.getFirst(), request, waits, onReply));
        return results;
    }

    /** Writes pages to at least the majority of a serial level. Their owner record must exist. */
    CompletableFuture<Void> write(String cache, Consistency serial, List<Page> pages) {
        PageQuorum own = store.quorum(serial);
        return inSequence(
                batches(pages),
                batch -> inAllRegionsOr(
                        requests -> requests.put(cache, PageQuorum.ALL_REGIONS, batch),
                        requests -> requests.put(cache, own, batch)));
    }

    /** Divides pages into the batches that {@link #write} sends. */
    static List<List<Page>> batches(List<Page> pages) {
        List<List<Page>> batches = new ArrayList<>();
        long bytes = MAX_BATCH_BYTES;
        for (Page page : pages) {
            if (bytes >= MAX_BATCH_BYTES || batches.getLast().size() == MAX_BATCH) {
                batches.add(new ArrayList<>());
                bytes = 0;
            }
            batches.getLast().add(page);
            bytes += page.content().length;
        }
        return batches;
    }

    private CompletableFuture<Void> put(String cache, PageQuorum quorum, List<Page> pages) {
        List<ClientRequest.PutEntry> entries = pages.stream()
                .map(page ->
                        new ClientRequest.PutEntry(PageKeys.of(cache, page.name()), TypedValue.string(page.content())))
                .toList();
        // Copy the owner record to all regions too. If the other regions are lost, a region would delete pages that
        // have no owner record.
        CompletableFuture<Boolean> owner =
                quorum.isInAllRegions() && !store.cluster().ring().hasOneRegion()
                        ? hasOwner(cache, pages.getFirst().name().collection(), quorum)
                        : completedFuture(true);
        return call(
                        entries.getFirst().key(),
                        new ClientRequest.PutAll(0, 0, deadlineNanos, entries, ClientRequest.TTL_NONE, quorum.level()))
                .thenAcceptBoth(owner, (results, exists) -> {
                    results.forEach(PageRequests::requireSuccess);
                    pages.forEach(page -> store.cache().putDurable(page, quorum));
                    store.add(PageCounter.WRITTEN, pages.size());
                });
    }

    /** Deletes up to {@link #MAX_BATCH} pages. */
    CompletableFuture<Void> delete(String cache, List<PageName> names) {
        if (names.isEmpty()) {
            return completedFuture(null);
        }
        List<Key> keys = keys(cache, names);
        return call(
                        keys.getFirst(),
                        new ClientRequest.DeleteAll(0, 0, deadlineNanos, keys, Consistency.QUORUM, false, null))
                .thenAccept(results -> {
                    results.forEach(PageRequests::requireSuccess);
                    store.add(PageCounter.DELETED, names.size());
                });
    }

    /** Applies an idempotent operation to the owner record of the collection at {@code key}. */
    CompletableFuture<Boolean> updateOwner(
            Key key, CollectionId id, Consistency serial, UpdateFunction<Boolean> change) {
        Key owner = PageKeys.owner(key.cache(), id);
        return inAllRegionsOr(
                requests -> requests.step(owner, Consistency.EACH_QUORUM, change),
                requests -> requests.step(owner, serial, change));
    }

    /** Creates the owner record of an upload, and returns the id of its collection. */
    CompletableFuture<CollectionId> beginUpload(Key key, Consistency serial) {
        CollectionId id = store.newId(key);
        OwnerRecord.Create create = new OwnerRecord.Create(key, store.settings().uploadLease());
        return updateOwner(key, id, serial, create).thenApply(done -> id);
    }

    /** Renews the lease of an upload, and writes one or more of its pages. */
    CompletableFuture<Void> upload(Key key, Consistency serial, List<Page> pages) {
        if (store.cluster().isFull(key)) {
            return CompletableFuture.failedFuture(new PageException(new Failure.CacheFull(key.cache())));
        }
        CollectionId id = pages.getFirst().name().collection();
        return renewUpload(key, id, serial, store.settings().uploadLease())
                .thenCompose(done -> write(key.cache(), serial, pages));
    }

    /** Replaces the lease of an upload, or fails if its pages may have been deleted. */
    CompletableFuture<Void> renewUpload(Key key, CollectionId id, Consistency serial, Duration lease) {
        return updateOwner(key, id, serial, new OwnerRecord.Renew(key, lease)).thenAccept(isRenewed -> {
            if (!isRenewed) {
                throw new PageException(new Failure.BadRequest("the upload of the collection '" + key
                        + "' has expired or was started for another key; start it again"));
            }
        });
    }

    <R> CompletableFuture<R> step(Key key, Consistency level, UpdateFunction<R> step) {
        CompletableFuture<CasOutcome<R>> reply = new CompletableFuture<>();
        store.cluster()
                .step(key, level, deadlineNanos, step, waits, outcome -> loop.execute(() -> reply.complete(outcome)));
        return reply.thenApply(outcome -> switch (outcome) {
            case CasOutcome.Done<R> done -> done.result();
            case CasOutcome.Failed<R> failed -> throw new PageException(failed.failure());
        });
    }

    /**
     * Tries a write in every region for half of the remaining time, and runs {@code otherwise} if that fails. Normally,
     * a region that receives a root therefore already has its pages.
     */
    private <T> CompletableFuture<T> inAllRegionsOr(
            Function<PageRequests, CompletableFuture<T>> inAllRegions,
            Function<PageRequests, CompletableFuture<T>> otherwise) {
        PageRequests first =
                new PageRequests(store, loop, deadlineNanos - remainingTime().toNanos() / 2, waits);
        return inAllRegions.apply(first).exceptionallyCompose(failure -> otherwise.apply(this));
    }

    private CompletableFuture<List<ClientReply.Result>> call(Key key, ClientRequest request) {
        CompletableFuture<List<ClientReply.Result>> results = new CompletableFuture<>();
        store.cluster()
                .call(
                        key,
                        request,
                        waits,
                        reply -> loop.execute(() -> results.complete(((ClientReply.Many) reply).results())));
        return results;
    }

    private static List<Key> keys(String cache, List<PageName> names) {
        return names.stream().map(name -> PageKeys.of(cache, name)).toList();
    }

    private static void requireSuccess(ClientReply.Result result) {
        if (result instanceof ClientReply.Failed failed) {
            throw new PageException(failed.failure());
        }
    }

    /** Runs an action on one item after another, and stops at the first failure. */
    static <T> CompletableFuture<Void> inSequence(Collection<T> items, Function<T, CompletableFuture<Void>> action) {
        CompletableFuture<Void> last = completedFuture(null);
        for (T item : items) {
            last = last.thenCompose(done -> action.apply(item));
        }
        return last;
    }

    /**
     * Runs one of two callbacks when a future completes. The callback runs in a new task of the event loop, so that the
     * future cannot swallow its exceptions.
     */
    <T> void whenDone(CompletableFuture<T> future, Consumer<T> onSuccess, Consumer<Failure> onFailure) {
        var _ = future.whenComplete((result, thrown) -> loop.execute(() -> {
            if (thrown == null) {
                onSuccess.accept(result);
            } else {
                onFailure.accept(PageException.failureOf(thrown));
            }
        }));
    }
}
