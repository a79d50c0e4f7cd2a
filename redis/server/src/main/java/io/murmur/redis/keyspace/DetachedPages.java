package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.TypedValue;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the new pages of one transaction attempt outside their roots until the attempt ends. Otherwise each command would
 * copy the pages of all earlier commands on its key, which takes quadratic time. Not thread-safe.
 */
final class DetachedPages {

    /** The size of a root's inline pages, in full pages, above which they are detached. */
    private static final long MIN_PAGES = 4;

    /** Limits the memory, because pages that become unreachable are kept. Further pages stay inline. */
    private static final long MAX_BYTES = 2L * TransactionFunction.MAX_WRITTEN_BYTES;

    private final Map<PageName, byte[]> contents = new HashMap<>();
    private long bytes;

    /** Returns an encoded root, without its inline pages if they are worth detaching. */
    TypedValue detach(TypedValue value, TreeShape shape) {
        StoredRoot root = StoredRoot.of(value);
        if (root.inlineBytes() <= MIN_PAGES * shape.pageBytes() || bytes + root.inlineBytes() > MAX_BYTES) {
            return value;
        }
        bytes += root.inlineBytes();
        root.inlinePages().forEach(page -> contents.put(page.name(), page.content()));
        return root.without(name -> true);
    }

    boolean isEmpty() {
        return contents.isEmpty();
    }

    /** Returns the encoded root with its reachable detached pages inline again. */
    TypedValue attach(StoredRoot root, PageContext stored) {
        return root.copy(root.id(), over(stored), name -> !contents.containsKey(name));
    }

    /** Returns a context that has the detached pages in addition to the stored ones. */
    PageContext over(PageContext stored) {
        return new PageContext() {
            @Override
            public TreeShape shape() {
                return stored.shape();
            }

            @Override
            public byte @Nullable [] page(PageName name) {
                byte[] content = contents.get(name);
                return content != null ? content : stored.page(name);
            }

            @Override
            public void beforeSlowWork() {
                stored.beforeSlowWork();
            }

            @Override
            public CollectionId newId() {
                return stored.newId();
            }
        };
    }
}
