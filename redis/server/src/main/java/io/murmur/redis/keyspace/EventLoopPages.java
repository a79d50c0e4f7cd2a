package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/**
 * Supplies pages to one run of a function on an event loop. Throws {@link StagedKeyspace.WorkerNeeded} if the function
 * uses enough pages to delay other clients. Not thread-safe.
 */
final class EventLoopPages implements PageSource {

    private static final int MAX_LOOKUPS = 1000;
    private static final int MAX_ELEMENTS_PER_COMMAND = 10_000;

    private final AtomicExecutor operation;
    private int lookups;

    EventLoopPages(AtomicExecutor operation) {
        this.operation = operation;
    }

    @Override
    public PageContext pages(Key key) {
        PageContext pages = operation.pages(key);
        return new PageContext() {
            private long elements;

            @Override
            public TreeShape shape() {
                return pages.shape();
            }

            @Override
            public byte @Nullable [] page(PageName name) {
                byte[] content = pages.page(name);
                elements += content == null ? 0 : Page.elementCount(content);
                if (++lookups > MAX_LOOKUPS || elements > MAX_ELEMENTS_PER_COMMAND) {
                    throw new StagedKeyspace.WorkerNeeded();
                }
                return content;
            }

            @Override
            public void beforeSlowWork() {
                throw new StagedKeyspace.WorkerNeeded();
            }

            @Override
            public CollectionId newId() {
                return pages.newId();
            }
        };
    }
}
