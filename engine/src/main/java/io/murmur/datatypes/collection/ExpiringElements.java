package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Base class of hashes and sets, whose elements (fields or members) can expire individually. Times are in milliseconds
 * since the Unix epoch, or {@link Cell#NEVER}. Not thread-safe.
 *
 * @param <P> the data stored for each element name
 */
public abstract class ExpiringElements<P> extends NamedElements {

    private final ElementCodec<P> codec;
    private final Kind pagedKind;
    private TableLayout<P> layout;
    private @Nullable List<FieldChange> recordedChanges;

    ExpiringElements(
            ElementCodec<P> codec, Kind pagedKind, TableLayout<P> layout, @Nullable Root root, PageContext pages) {
        super(root, pages);
        this.codec = codec;
        this.pagedKind = pagedKind;
        this.layout = layout;
    }

    @Override
    final TableLayout<P> layout() {
        return layout;
    }

    @Override
    final Root convertToPages(PageContext context) {
        Root root = Root.create(pagedKind, PagedTable.TREES, context);
        layout = PagedTable.copyOf(layout, root, codec);
        return root;
    }

    @Override
    public final boolean isReusable() {
        return super.isReusable() && !layout.hasExpiringElements();
    }

    @Override
    protected final long nowMillis() {
        return layout instanceof PagedTable<P> table ? table.nowMillis() : 0;
    }

    /** Reads all elements. */
    public final void forEach(BiConsumer<BinaryString, P> action) {
        layout.forEach(action);
    }

    /**
     * Returns the number of positions that {@link #forEach(int, int, boolean, BiConsumer)} iterates over. It may exceed
     * {@link #size}, because expired elements can occupy positions, which the iteration skips.
     */
    public final int positions() {
        return layout.positions();
    }

    /**
     * Reads the elements in a range of {@link #positions}.
     *
     * @param withValues false if the action ignores the values, which may then be empty
     */
    public final void forEach(int from, int to, boolean withValues, BiConsumer<BinaryString, P> action) {
        layout.forEach(from, to, withValues, action);
    }

    /** Returns an element's data, or null if the element does not exist. */
    public final @Nullable P get(BinaryString name) {
        return layout.get(name);
    }

    /** Returns an element's expiry time, or null if the element does not exist. */
    public final @Nullable Long expiresAtMillis(BinaryString name) {
        return layout.expiresAtMillis(name);
    }

    /** Stores an element, and returns whether it is new. */
    final boolean put(BinaryString name, P element) {
        onChanged(FieldChange.Kind.WRITTEN, name);
        return layout.put(name, element);
    }

    /** Requests the pages for setting the expiry time of several elements together. */
    public final void prefetchForExpiry(Collection<BinaryString> names, long millis) {
        prefetch(names);
        prefetchForChange(names);
        layout.prefetchForExpiry(names, millis);
    }

    /** Sets the expiry time of an existing element. {@link Cell#NEVER} makes it persistent. */
    public final void expireAt(BinaryString name, long millis) {
        P element = Objects.requireNonNull(get(name));
        // Skip an unchanged element, so that a request that repeats a name does not copy a large value each time.
        if (codec.expiry(element) != millis) {
            layout.put(name, codec.element(codec.value(element), millis));
        }
        onChanged(millis == Cell.NEVER ? FieldChange.Kind.PERSISTED : FieldChange.Kind.EXPIRY_SET, name);
    }

    /** Removes an element, if it exists, as if it had been given an expiry time that has passed. */
    public final void expireNow(BinaryString name) {
        if (layout.remove(name)) {
            onChanged(FieldChange.Kind.EXPIRY_SET, name);
            onChanged(FieldChange.Kind.EXPIRED, name);
        }
    }

    @Override
    public final boolean remove(BinaryString name) {
        boolean existed = layout.remove(name);
        if (existed) {
            onChanged(FieldChange.Kind.REMOVED, name);
        }
        return existed;
    }

    /**
     * Deletes expired elements.
     *
     * @param limit the maximum number of elements to delete, unless they can all be removed as one range
     */
    public final void deleteExpired(int limit) {
        if (layout.deleteExpired(limit, recordedChanges != null)) {
            markChanged();
        }
    }

    private void onChanged(FieldChange.Kind kind, BinaryString name) {
        markChanged();
        if (recordedChanges != null) {
            recordedChanges.add(new FieldChange(kind, name.bytes()));
        }
    }

    @Override
    public final List<FieldChange> recordChanges() {
        recordedChanges = new ArrayList<>();
        return recordedChanges;
    }

    @Override
    public final void stopRecording() {
        if (recordedChanges != null && isChanged()) {
            recordedChanges.addAll(
                    0,
                    layout.finishChanges().stream()
                            .map(name -> new FieldChange(FieldChange.Kind.EXPIRED, name.bytes()))
                            .toList());
        }
        recordedChanges = null;
    }

    @Override
    final void beforeEncode() {
        layout.finishChanges();
    }
}
