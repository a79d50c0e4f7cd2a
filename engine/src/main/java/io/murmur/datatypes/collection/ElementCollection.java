package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Base class of hashes, sets, sorted sets and lists. A collection is flat until its encoding exceeds
 * {@link TreeShape#flatBytes}, and then stays paged until it is deleted. Not thread-safe.
 */
public abstract class ElementCollection extends StoredCollection {

    private @Nullable PageContext pages;
    private @Nullable Root root;

    /** Creates a collection, which is flat if {@code root} is null. */
    ElementCollection(@Nullable Root root, PageContext pages) {
        this.root = root;
        this.pages = pages;
    }

    /** Returns the kind of the flat encoding. */
    abstract Kind flatKind();

    abstract void writeFlat(WireWriter out);

    /** Moves the elements to the paged layout, and returns its root. */
    abstract Root convertToPages(PageContext context);

    /** Completes the changes before the collection is encoded. */
    void beforeEncode() {}

    /** Returns whether a later operation on the same value may use this copy instead of decoding the value again. */
    public boolean isReusable() {
        return root == null && !isChanged();
    }

    /**
     * Hands a {@linkplain #isReusable reusable} copy to another operation, by setting that operation's context. Passing
     * null only drops the reference to the previous context.
     */
    public final void setPageContext(@Nullable PageContext context) {
        pages = context;
    }

    @Override
    protected final @Nullable Root pagedRoot() {
        return root;
    }

    @Override
    public final TypedValue encode() {
        beforeEncode();
        markEncoded();
        if (root == null) {
            WireWriter out = new WireWriter();
            writeFlat(out);
            PageContext context = Objects.requireNonNull(pages);
            TypedValue flat = new TypedValue(flatKind(), out.toByteArray());
            if (flat.length() - ExpiringValue.headerBytes(flat)
                    <= context.shape().flatBytes()) {
                return flat;
            }
            root = convertToPages(context);
        }
        return root.encode();
    }

    static boolean hasKind(Cell.@Nullable Live cell, Kind kind) {
        return cell != null && cell.kind() == kind;
    }

    /** Checks the kind of a flat value, and returns a reader of its bytes. */
    static WireReader flatContent(Cell.Live cell, Kind kind) {
        if (!hasKind(cell, kind)) {
            throw new WrongTypeException();
        }
        return new WireReader(cell.bytes());
    }
}
