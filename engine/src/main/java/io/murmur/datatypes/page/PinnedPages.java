package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The pages that one command has used. They stay in memory, so that no rerun of the command has to fetch a page again.
 * Not thread-safe.
 */
final class PinnedPages {
    /** The first bytes of each command, which have a limit of their own, so that large commands delay no small one. */
    static final int BASE_BYTES = 128 << 10;

    private final PageStore store;
    private final Map<PageName, Page> pages = new HashMap<>();
    private final Map<CollectionId, Key> keys = new HashMap<>();
    private final Set<PageName> notFound = new HashSet<>();
    private final MemoryQuota.Account reservation;
    private long bytes;
    private long elements;

    PinnedPages(PageStore store) {
        this.store = store;
        this.reservation = store.budget().newAccount();
    }

    /** Returns a page of the collection at {@code key}, or null if it must be fetched. */
    @Nullable
    Page get(Key key, PageName name) {
        Page page = pages.get(name);
        if (page != null) {
            return page;
        }
        page = store.cache().get(name);
        if (page != null && isWithinLimits(page) && tryPin(page)) {
            return page;
        }
        keys.put(name.collection(), key);
        return null;
    }

    /** Reserves memory for new pages that the command holds while it writes them, or throws {@link PageException}. */
    void reserveForWrite(long newBytes) {
        if (reservation.growTo(heapBytes(bytes + newBytes, elements)) != null) {
            throw new PageException(AtomicExecutor.BUDGET_EXHAUSTED);
        }
    }

    /** Returns the memory to the node's budget. No page can be pinned afterwards. */
    void close() {
        reservation.close();
    }

    private boolean isWithinLimits(Page page) {
        return bytes + page.content().length <= store.settings().maxBytesRead()
                && elements + page.elementCount() <= store.settings().maxElementsRead();
    }

    /** Adds the decoded form of the elements. An event loop decodes the first ones for only one command at a time. */
    private static long heapBytes(long pageBytes, long elements) {
        return pageBytes + Math.max(0, elements - AtomicExecutor.MAX_ELEMENTS_ON_LOOP) * PageSettings.ELEMENT_BYTES;
    }

    private boolean tryPin(Page page) {
        if (reservation.growTo(heapBytes(bytes + page.content().length, elements + page.elementCount())) != null) {
            return false;
        }
        elements += page.elementCount();
        bytes += page.content().length;
        pages.put(page.name(), page);
        return true;
    }

    /**
     * Fetches and pins pages, and returns whether all were found. A page that is not found causes a failure only if it
     * is requested again, because the first request may have come from a stale root.
     */
    CompletableFuture<Boolean> fetch(MissingPages missing, PageRequests requests) {
        List<PageName> names = missing.names();
        if (notFound.containsAll(names)) {
            store.add(PageCounter.MISSING, 1);
            return CompletableFuture.failedFuture(PageException.missing(keyOf(names.getFirst()), names.getFirst()));
        }
        if (!missing.upcoming().isEmpty()) {
            store.readAhead(keyOf(missing.upcoming().getFirst()).cache(), missing.upcoming(), requests);
        }
        Map<CollectionId, List<PageName>> byCollection = names.stream()
                .distinct()
                .collect(Collectors.groupingBy(PageName::collection, LinkedHashMap::new, Collectors.toList()));
        return PageRequests.inSequence(
                        byCollection.values(),
                        group -> requests.read(keyOf(group.getFirst()).cache(), group, this::add, () -> false))
                .thenApply(done -> !notFound.addAll(
                        names.stream().filter(name -> !pages.containsKey(name)).toList()));
    }

    private void add(Page page) {
        if (!isWithinLimits(page)) {
            throw new PageException(new Failure.BadRequest("the command reads more than "
                    + Units.bytes(store.settings().maxBytesRead()) + " or "
                    + store.settings().maxElementsRead() + " elements of '" + keyOf(page.name())
                    + "'; use a scan or smaller ranges, or raise the node's memory"));
        }
        if (!tryPin(page)) {
            // Release the memory now, or the competing commands would all fail too.
            close();
            throw new PageException(AtomicExecutor.BUDGET_EXHAUSTED);
        }
        store.cache().put(page);
    }

    /** Returns the keys of the collections that have a page which no replica has returned. */
    List<Key> incompleteKeys() {
        return notFound.stream().map(this::keyOf).distinct().sorted().toList();
    }

    private Key keyOf(PageName name) {
        return Objects.requireNonNull(keys.get(name.collection()), "the page was requested through another operation");
    }
}
