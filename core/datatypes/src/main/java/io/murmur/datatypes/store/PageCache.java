package io.murmur.datatypes.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import org.jspecify.annotations.Nullable;

/** Caches pages, which are immutable and so need no invalidation. Thread-safe. */
final class PageCache {
    private static final int ENTRY_OVERHEAD_BYTES = 160;
    private static final int MAX_DURABLE_NAMES = 16_384;

    private final Cache<PageName, byte[]> contents;
    private final Cache<PageName, Boolean> durable =
            CacheBuilder.newBuilder().maximumSize(MAX_DURABLE_NAMES).build();

    PageCache(long maxBytes) {
        contents = CacheBuilder.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((PageName name, byte[] content) -> ENTRY_OVERHEAD_BYTES + content.length)
                .build();
    }

    byte @Nullable [] get(PageName name) {
        return contents.getIfPresent(name);
    }

    void put(PageName name, byte[] content) {
        contents.put(name, content);
    }

    /** Adds a page that a majority of its replicas has acknowledged. */
    void putDurable(Page page) {
        put(page.name(), page.content());
        durable.put(page.name(), true);
    }

    /** Returns whether this node has recently written the page to a majority, so that its inline copy can be dropped. */
    boolean isDurable(PageName name) {
        return durable.getIfPresent(name) != null;
    }
}
