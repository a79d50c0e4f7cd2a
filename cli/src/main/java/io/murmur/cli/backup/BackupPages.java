package io.murmur.cli.backup;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.migration.load.SavedPages;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Reads saved pages on demand, and caches the latest ones. Blocks, so it must not be used on an event loop. */
final class BackupPages implements PageContext {

    private static final int MAX_CACHED_BYTES = 4 << 20;

    private final SavedPages saved;
    private final Cache<PageName, Page> recent = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_CACHED_BYTES)
            .weigher((PageName name, Page page) -> page.heapBytes())
            .build();

    BackupPages(SavedPages saved) {
        this.saved = saved;
    }

    @Override
    public TreeShape shape() {
        return TreeShape.DEFAULT;
    }

    /**
     * Returns a page.
     *
     * @throws DamagedCollectionException if it was not saved
     * @throws UncheckedIOException if it cannot be read
     */
    @Override
    public Page page(PageName name) {
        return recent.asMap().computeIfAbsent(name, this::read);
    }

    private Page read(PageName name) {
        try {
            byte[] content = saved.read(name);
            if (content == null) {
                throw new DamagedCollectionException(name + " is missing");
            }
            return new Page(name, content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public CollectionId newId() {
        throw new UnsupportedOperationException("a backup is read-only");
    }
}
