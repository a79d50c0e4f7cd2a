package io.murmur.datatypes.page;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.CellObserver;
import org.jspecify.annotations.Nullable;

/**
 * Caches pages, which are immutable and so need no invalidation. Once a collection is in use, the cache also takes its
 * new pages from the local replica's writes, so that commands do not keep missing the pages that other coordinators
 * create. Thread-safe.
 */
final class PageCache implements CellObserver {
    private static final int ENTRY_OVERHEAD_BYTES = 220;
    private static final int MAX_DURABLE_NAMES = 16_384;
    private static final int MAX_COLLECTIONS_IN_USE = 1_024;

    private final Cache<PageName, Page> pages;
    private final Cache<PageName, PageQuorum> durable =
            CacheBuilder.newBuilder().maximumSize(MAX_DURABLE_NAMES).build();
    private final Cache<CollectionId, Boolean> inUse =
            CacheBuilder.newBuilder().maximumSize(MAX_COLLECTIONS_IN_USE).build();

    PageCache(long maxBytes) {
        pages = CacheBuilder.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((PageName name, Page page) -> ENTRY_OVERHEAD_BYTES + page.heapBytes())
                .build();
    }

    @Nullable
    Page get(PageName name) {
        return pages.getIfPresent(name);
    }

    void put(Page page) {
        pages.asMap().putIfAbsent(page.name(), page);
        inUse.put(page.name().collection(), true);
    }

    /** Adds a page that a quorum has acknowledged. */
    void putDurable(Page page, PageQuorum holders) {
        put(page);
        durable.put(page.name(), holders);
    }

    /**
     * Returns whether this node has recently written the page to a quorum, so that its inline copy can be dropped.
     */
    boolean isDurable(PageName name, PageQuorum quorum) {
        return quorum.isCoveredBy(durable.getIfPresent(name));
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        PageName name = PageKeys.nameOf(key);
        if (name != null
                && written instanceof Cell.Live page
                && inUse.asMap().containsKey(name.collection())
                && name.matches(page.bytes())) {
            pages.asMap().putIfAbsent(name, new Page(name, page.bytes()));
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {}
}
