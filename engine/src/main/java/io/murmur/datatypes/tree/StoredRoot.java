package io.murmur.datatypes.tree;

import com.google.common.primitives.Bytes;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An encoded root of any type, for code that stores, copies or deletes pages. It is parsed lazily, so any method may
 * throw {@link DamagedCollectionException}. Immutable.
 *
 * <p>The format is: the total size (8 bytes), the collection id, the next page number
 * (varint), the type's header and the top levels of the trees (each with its length), and the list of inline pages.
 * A {@linkplain #fallback fallback} may follow, with its length.
 */
public final class StoredRoot {

    /** The index of the tree in which a stream keeps its delayed entries. Most streams do not have it. */
    public static final int DELAYED_ENTRIES_TREE = 5;

    private static final int ID_OFFSET = Long.BYTES;
    private static final int FIXED_BYTES = TypedValue.ROOT_FIXED_BYTES;

    private final byte[] value;
    private final Kind kind;
    private final CollectionId id;
    private final long nextPageNumber;
    private final byte[] header;
    private final int treesOffset;
    private final int inlineOffset;
    private final int fallbackOffset;

    private StoredRoot(byte[] value, Kind kind) {
        this.value = value;
        this.kind = kind;
        id = CollectionId.read(ByteBuffer.wrap(value, ID_OFFSET, CollectionId.BYTES));
        WireReader in = new WireReader(value, FIXED_BYTES, value.length);
        nextPageNumber = in.readVarint();
        header = in.readBytes(value.length);
        int treesLength = in.readCount(value.length);
        MalformedException.check(treesLength < in.remaining(), "truncated input");
        treesOffset = in.position();
        inlineOffset = treesOffset + treesLength;
        in.skip(treesLength);
        for (int pages = in.readCount(in.remaining()); pages > 0; pages--) {
            in.readVarint();
            in.readInt();
            in.skip(in.readCount(in.remaining()));
        }
        fallbackOffset = in.position();
        if (in.remaining() > 0) {
            in.skip(in.readCount(in.remaining()));
            in.expectEnd();
        }
    }

    /** Wraps a value for which {@link TypedValue#isPaged} is true. The array is not copied. */
    public static StoredRoot of(TypedValue value) {
        if (!value.isPaged() || value.length() < FIXED_BYTES) {
            throw new DamagedCollectionException("the value is not a root");
        }
        try {
            return new StoredRoot(value.bytes(), value.kind());
        } catch (MalformedException e) {
            throw new DamagedCollectionException("malformed root (" + e.getMessage() + ")");
        }
    }

    static TypedValue encode(Kind kind, byte[] header, PageWriter trees, PageTable pages) {
        ByteBuffer fixed = ByteBuffer.allocate(FIXED_BYTES)
                .putLong(trees.totalBytes() + FIXED_BYTES + header.length)
                .put(pages.collection().bytes());
        PageWriter out = new PageWriter();
        out.writeEncoded(ByteRange.of(fixed.array()));
        out.writeNumber(pages.nextNumber());
        out.writeBytes(header);
        out.writeRange(ByteRange.of(trees.toByteArray()));
        out.writeList(pages.inlinePages(), page -> page.write(out));
        return new TypedValue(kind, out.toByteArray());
    }

    /** Returns the root as it is stored. */
    public TypedValue value() {
        return new TypedValue(kind, value);
    }

    public Kind kind() {
        return kind;
    }

    public CollectionId id() {
        return id;
    }

    /** Returns the {@linkplain Root#header() type's header}. */
    public byte[] header() {
        return header;
    }

    /**
     * Returns the next page number: existing pages have lower numbers, and future pages have this number or a higher
     * one.
     */
    public long nextPageNumber() {
        return nextPageNumber;
    }

    /** Returns the size of the root, apart from a few length fields, and of all reachable pages. */
    public long totalBytes() {
        return ByteBuffer.wrap(value).getLong();
    }

    /** Returns the pages that are stored in the root itself, children before their parents. */
    public List<Page> inlinePages() {
        return InlinePage.toPages(inline());
    }

    /** Like {@link #inlinePages}, without copying their content. */
    public List<InlinePage> inline() {
        return new PageReader(id, value, inlineOffset, fallbackOffset).readAll(in -> in.readList(InlinePage::new));
    }

    /** Returns the number of bytes that the inline pages add to the root; 0 if there are none. */
    public long inlineBytes() {
        return fallbackOffset - inlineOffset - 1L;
    }

    /** Returns the encoded value to which the key returns if pages of this root are lost, or null if there is none. */
    public byte @Nullable [] fallback() {
        return fallbackOffset == value.length
                ? null
                : new WireReader(value, fallbackOffset, value.length).readBytes(value.length);
    }

    /** Returns the root with another {@link #fallback}, or without one. */
    public TypedValue withFallback(byte @Nullable [] fallback) {
        if (fallback == null) {
            return fallbackOffset == value.length
                    ? value()
                    : new TypedValue(kind, Arrays.copyOf(value, fallbackOffset));
        }
        PageWriter out = new PageWriter();
        out.writeBytes(fallback);
        return new TypedValue(kind, Bytes.concat(Arrays.copyOf(value, fallbackOffset), out.toByteArray()));
    }

    /**
     * Returns the root without the inline pages that are stored elsewhere. A page stays inline while one of its
     * children does, so a stored page never refers to an inline page.
     */
    public TypedValue without(Predicate<PageName> isStored) {
        Map<PageName, InlinePage> kept = new LinkedHashMap<>();
        for (InlinePage page : inline()) {
            if (!isStored.test(page.name())
                    || (!kept.isEmpty() && page.references().stream().anyMatch(kept::containsKey))) {
                kept.put(page.name(), page);
            }
        }
        return withInline(kept.values());
    }

    private TypedValue withInline(Collection<InlinePage> pages) {
        PageWriter out = new PageWriter();
        out.writeEncoded(new ByteRange(value, 0, inlineOffset));
        out.writeList(pages, page -> page.write(out));
        out.writeEncoded(new ByteRange(value, fallbackOffset, value.length));
        return new TypedValue(kind, out.toByteArray());
    }

    /**
     * Returns the root of a copy. The caller stores each page of {@link #walk()} unchanged under its
     * {@linkplain PageName#withCollection new name}.
     */
    public TypedValue withId(CollectionId newId) {
        return new TypedValue(
                kind,
                ByteBuffer.wrap(value.clone()).put(ID_OFFSET, newId.bytes()).array());
    }

    /** Returns a root whose future pages have numbers above {@code number}, which is at least the next page number. */
    public TypedValue withPageNumbersAbove(long number) {
        WireReader in = new WireReader(value, FIXED_BYTES, value.length);
        in.readVarint();
        PageWriter next = new PageWriter();
        next.writeNumber((number | 1) + 1);
        byte[] root = Bytes.concat(
                Arrays.copyOf(value, FIXED_BYTES),
                next.toByteArray(),
                Arrays.copyOfRange(value, in.position(), value.length));
        return new TypedValue(kind, root);
    }

    /**
     * Returns whether this root has more data than an earlier one. Returns false after a removal, although a buffered
     * removal may add bytes.
     */
    public boolean addsTo(StoredRoot previous) {
        if (kind == Kind.STREAM) {
            long moreDelayed = entryCount(DELAYED_ENTRIES_TREE) - previous.entryCount(DELAYED_ENTRIES_TREE);
            if (moreDelayed < 0 || (moreDelayed == 0 && Arrays.equals(header, previous.header))) {
                // No entry is new. Deliveries must succeed in a full cache, or consumers could not drain the queue.
                return false;
            }
        }
        return totalBytes() > previous.totalBytes() && entryCount() >= previous.entryCount();
    }

    /** Returns the number of entries in all trees. */
    public long entryCount() {
        return treesReader().readAll(StoredRoot::readTopLevels).stream()
                .flatMap(List::stream)
                .mapToLong(Subtree::count)
                .sum();
    }

    private long entryCount(int tree) {
        List<List<Subtree>> trees = treesReader().readAll(StoredRoot::readTopLevels);
        return tree < trees.size()
                ? trees.get(tree).stream().mapToLong(Subtree::count).sum()
                : 0;
    }

    /**
     * Returns the root of a copy that carries its pages inline.
     *
     * @param isCopied tests whether a page and its descendants are already stored under the new id
     * @throws MissingPages if {@code source} lacks any of the other pages
     */
    public TypedValue copy(CollectionId newId, PageContext source, Predicate<PageName> isCopied) {
        List<Page> pages = new ArrayList<>(inlinePages());
        List<PageName> missing = new ArrayList<>();
        PageWalk walk = walk();
        for (List<PageName> next = walk.next(1); !next.isEmpty(); next = walk.next(1)) {
            PageName name = next.getFirst();
            if (isCopied.test(name)) {
                continue;
            }
            Page page = source.page(name);
            if (page == null) {
                missing.add(name);
            } else {
                walk.visit(name, page.content());
                pages.add(page);
            }
        }
        if (!missing.isEmpty()) {
            throw new MissingPages(missing);
        }
        pages.sort(Comparator.comparingLong(page -> page.name().number()));
        return of(withId(newId)).withInline(pages.stream().map(InlinePage::new).toList());
    }

    /** Returns the pages that the root refers to directly, whether inline or not. */
    public List<PageName> references() {
        PageReader in = treesReader();
        in.readAll(StoredRoot::readTopLevels);
        return in.references();
    }

    /**
     * Returns whether this is the root of a collection that needs no stored page and has no {@link #fallback}, and
     * whose inline pages have valid numbers and checksums.
     */
    public boolean isSelfContained() {
        return kind != Kind.PAGED_STRING
                && fallbackOffset == value.length
                && inlinePages().stream().allMatch(this::isValid)
                && walk().isDone();
    }

    private boolean isValid(Page page) {
        return page.name().number() < nextPageNumber && page.name().matches(page.content());
    }

    /** Starts a traversal of the reachable pages that are not inline. */
    public PageWalk walk() {
        Set<PageName> stored = new LinkedHashSet<>(references());
        for (InlinePage page : inline().reversed()) {
            stored.remove(page.name());
            stored.addAll(page.references());
        }
        return new PageWalk(stored);
    }

    PageReader treesReader() {
        return new PageReader(id, value, treesOffset, inlineOffset);
    }

    static List<List<Subtree>> readTopLevels(PageReader in) {
        return in.readList(tree -> tree.readList(Subtree::read));
    }
}
