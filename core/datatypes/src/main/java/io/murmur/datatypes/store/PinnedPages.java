package io.murmur.datatypes.store;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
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

/** The pages that one command has used. They stay in memory, so that every rerun gets further. Not thread-safe. */
final class PinnedPages {
    private final PageStore store;
    private final Map<PageName, byte[]> contents = new HashMap<>();
    private final Map<CollectionId, Key> keys = new HashMap<>();
    private final Set<PageName> notFound = new HashSet<>();
    private long bytes;
    private long elements;

    PinnedPages(PageStore store) {
        this.store = store;
    }

    /** Returns a page of the collection at {@code key}, or null if it must be fetched. */
    byte @Nullable [] get(Key key, PageName name) {
        byte[] content = contents.get(name);
        if (content != null) {
            return content;
        }
        content = store.cache().get(name);
        if (content != null && tryPin(name, content)) {
            return content;
        }
        keys.put(name.collection(), key);
        return null;
    }

    private boolean tryPin(PageName name, byte[] content) {
        long count = Page.elementCount(content);
        if (bytes + content.length > PageOperation.MAX_BYTES
                || elements + count > store.settings().maxElementsRead()) {
            return false;
        }
        elements += count;
        bytes += content.length;
        contents.put(name, content);
        return true;
    }

    /**
     * Fetches and pins pages, and returns whether all were found. A page that is not found fails only the next fetch,
     * because the root may have been stale.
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
                .thenApply(done -> !notFound.addAll(names.stream()
                        .filter(name -> !contents.containsKey(name))
                        .toList()));
    }

    private void add(Page page) {
        if (!tryPin(page.name(), page.content())) {
            throw new PageException(
                    new Failure.BadRequest("the command reads more than " + (PageOperation.MAX_BYTES >> 20) + " MiB or "
                            + store.settings().maxElementsRead() + " elements of '" + keyOf(page.name())
                            + "'; use a scan or smaller ranges"));
        }
        store.cache().put(page.name(), page.content());
    }

    private Key keyOf(PageName name) {
        return Objects.requireNonNull(keys.get(name.collection()), "the page was requested through another operation");
    }
}
