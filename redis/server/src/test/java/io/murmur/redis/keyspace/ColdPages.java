package io.murmur.redis.keyspace;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.TypedValue;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Stores pages for tests. Each function starts with none in memory, so that it is interrupted as often as possible. */
final class ColdPages implements PageContext {

    private static final int MAX_ROUNDS = 10_000;

    private final Map<PageName, byte[]> stored = new HashMap<>();
    private final Map<PageName, byte[]> fetched = new HashMap<>();
    private TreeShape shape = TreeShape.DEFAULT;
    private long lastId;
    private long fetchedPages;
    private long fetchRounds;

    long fetchedPages() {
        return fetchedPages;
    }

    long fetchRounds() {
        return fetchRounds;
    }

    void setShape(TreeShape newShape) {
        shape = newShape;
    }

    @Override
    public TreeShape shape() {
        return shape;
    }

    @Override
    public @Nullable Page page(PageName name) {
        byte[] content = fetched.get(name);
        return content == null ? null : new Page(name, content);
    }

    @Override
    public CollectionId newId() {
        return new CollectionId(0, 0, ++lastId);
    }

    /** Stores the inline pages of a value, and returns the value without them. */
    TypedValue flush(TypedValue value) {
        if (!value.isPaged()) {
            return value;
        }
        StoredRoot root = StoredRoot.of(value);
        root.inlinePages().forEach(page -> stored.put(page.name(), page.content()));
        return root.without(name -> true);
    }

    /** Runs a function until it has all its pages. */
    <R> R run(Supplier<R> function) {
        fetched.clear();
        for (int round = 0; round < MAX_ROUNDS; round++) {
            try {
                return function.get();
            } catch (MissingPages missing) {
                fetchRounds++;
                fetchedPages += missing.names().size();
                missing.names().forEach(name -> fetched.put(name, Objects.requireNonNull(stored.get(name))));
            }
        }
        throw new AssertionError("the function keeps requesting pages");
    }
}
