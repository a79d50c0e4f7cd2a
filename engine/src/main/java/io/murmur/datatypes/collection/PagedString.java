package io.murmur.datatypes.collection;

import com.google.common.primitives.Ints;
import io.murmur.datatypes.tree.Cursor;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeEntry;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds a large string in a keyed tree, whose size depends only on the data that was written. Not thread-safe.
 *
 * <p>The string is divided into blocks of equal size. A block may have a <em>base</em>, followed by <em>edits</em> that
 * overwrite parts of it and do not overlap. A base of one byte fills its block, and a longer one is padded with zeros.
 * A small write thus adds one small entry, which the tree buffers like any other. A block with too many edits is
 * rewritten.
 *
 * <p>The key of an entry is twice its offset in the string, plus one for an edit. The root's header has the length and
 * the block size.
 */
final class PagedString {

    private static final int PAGES_PER_BLOCK = 4;

    /**
     * A block may have one edit for this many of its bytes. Rewriting full blocks therefore costs this many bytes per
     * write on average.
     */
    private static final int BYTES_PER_EDIT = 64;

    /** The approximate size of an edit without its value. */
    private static final int EDIT_OVERHEAD_BYTES = 8;

    private static final byte[] FILLS = {0, -1};

    private final Root root;
    private final PagedTree tree;
    private final int blockBytes;

    /**
     * The maximum number of edits in a block. Also the maximum number of bytes that a write copies from the edits that
     * it overlaps. Beyond either limit, the block is rewritten.
     */
    private final int maxEdits;

    private int length;
    private long addedBytes;

    /** A range of the string, from {@code from}, inclusive, to {@code to}, exclusive. */
    private record Span(int from, int to) {}

    private PagedString(Root root, int length, int blockBytes) {
        this.root = root;
        this.tree = root.tree(0);
        this.length = length;
        this.blockBytes = blockBytes;
        this.maxEdits = blockBytes / BYTES_PER_EDIT;
    }

    /** Creates a string of zeros. */
    static PagedString create(int length, PageContext pages) {
        Root root = Root.create(Kind.PAGED_STRING, 1, pages);
        PagedString string =
                new PagedString(root, 0, PAGES_PER_BLOCK * pages.shape().pageBytes());
        string.setLength(length);
        return string;
    }

    static PagedString decode(TypedValue value, PageContext pages) {
        return of(Root.decode(value, pages));
    }

    static PagedString of(Root root) {
        ByteBuffer header = ByteBuffer.wrap(root.header());
        return new PagedString(root, header.getInt(), header.getInt());
    }

    static int lengthOf(TypedValue value) {
        return ByteBuffer.wrap(StoredRoot.of(value).header()).getInt();
    }

    Root root() {
        return root;
    }

    int length() {
        return length;
    }

    void setLength(int newLength) {
        length = newLength;
        root.setHeader(ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt(length)
                .putInt(blockBytes)
                .array());
    }

    /** Returns the approximate size of the entries that this copy has added. */
    long addedBytes() {
        return addedBytes;
    }

    // ---- reading

    byte[] read(int from, int to) {
        int block = blockOf(from);
        List<TreeEntry> entries = tree.range(from == block ? rankOf(from) : firstEditReaching(from), rankOf(to));
        ByteBuffer base = from == block ? null : tree.view(baseKey(block));
        byte[] bytes = new byte[to - from];
        if (base != null) {
            apply(baseKey(block), base, from, bytes);
        }
        entries.forEach(entry -> apply(entry.key(), ByteBuffer.wrap(entry.value()), from, bytes));
        return bytes;
    }

    /** Copies the bytes of an entry into {@code part}, which holds the string from the offset {@code from} on. */
    private void apply(byte[] key, ByteBuffer value, int from, byte[] part) {
        int start = offsetOf(key) - from;
        boolean isFill = value.limit() == 1 && !isEdit(key);
        int first = Math.max(0, start);
        int end = Math.min(part.length, start + (isFill ? blockBytes : value.limit()));
        if (isFill) {
            Arrays.fill(part, first, end, value.get(0));
        } else if (first < end) {
            value.get(first - start, part, first, end - first);
        }
    }

    /** Reads the blocks that contain the given tree keys, and returns them by offset. The keys need not exist. */
    SortedMap<Integer, byte[]> blocksOf(List<byte[]> keys) {
        int[] offsets = keys.stream()
                .mapToInt(key -> blockOf(offsetOf(key)))
                .distinct()
                .filter(block -> block < length)
                .toArray();
        prefetch(offsets);
        SortedMap<Integer, byte[]> blocks = new TreeMap<>();
        for (int block : offsets) {
            blocks.put(block, read(block, Math.min(length, block + blockBytes)));
        }
        return blocks;
    }

    /** Implements {@link StringValue#skipZeros}. */
    int skipZeros(int from) {
        long rank = rankOf(blockOf(from));
        return Math.max(from, rank == tree.size() ? length : blockOf(offsetOf(tree.keyAt(rank))));
    }

    void prefetchAll() {
        tree.prefetchRange(0, tree.size(), true);
    }

    void prefetch(int[] offsets) {
        List<byte[]> keys = new ArrayList<>();
        for (int offset : offsets) {
            keys.add(baseKey(blockOf(offset)));
            keys.add(editKey(offset));
        }
        tree.prefetch(keys, true);
    }

    // ---- writing

    /** Overwrites a range within the string. */
    void write(int offset, byte[] bytes) {
        int end = offset + bytes.length;
        if (bytes.length > blockBytes) {
            tree.prefetchRange(rankOf(offset), rankOf(end), false);
        }
        for (int from = offset; from < end; from = blockOf(from) + blockBytes) {
            int to = Math.min(end, blockOf(from) + blockBytes);
            writeInBlock(from, Arrays.copyOfRange(bytes, from - offset, to - offset));
        }
    }

    private void writeInBlock(int from, byte[] bytes) {
        int block = blockOf(from);
        int to = from + bytes.length;
        if (from == block && to == Math.min(length, block + blockBytes)) {
            replaceBlock(block, Arrays.copyOf(bytes, blockBytes));
            return;
        }
        long first = firstEditReaching(from);
        long end = rankOf(to);
        Span merged = first == end
                ? new Span(from, to)
                : new Span(Math.min(from, editAt(first).from), Math.max(to, editAt(end - 1).to));
        int copiedBytes = merged.to - merged.from - bytes.length;
        long otherEdits = rankOf(block + blockBytes) - tree.lowerBound(editKey(block)) - (end - first);
        if (copiedBytes > maxEdits || otherEdits >= maxEdits) {
            replaceBlock(block, readWith(new Span(block, block + blockBytes), from, bytes));
            return;
        }
        byte[] edit = copiedBytes == 0 ? bytes : readWith(merged, from, bytes);
        if (first < end) {
            tree.removeRange(first, end);
        }
        put(editKey(merged.from), edit);
    }

    /** Returns a range as it is after writing {@code bytes} at {@code offset}. */
    private byte[] readWith(Span range, int offset, byte[] bytes) {
        byte[] content = read(range.from, range.to);
        System.arraycopy(bytes, 0, content, offset - range.from, bytes.length);
        return content;
    }

    private void replaceBlock(int block, byte[] content) {
        tree.removeRange(rankOf(block), rankOf(block + blockBytes));
        encodeBlock(block, content, this::put);
    }

    private void put(byte[] key, byte[] value) {
        tree.put(key, value);
        addedBytes += EDIT_OVERHEAD_BYTES + value.length;
    }

    /**
     * Fills a new string from left to right, without reading its pages.
     *
     * @param content the whole string
     * @param from the result of the previous call, or 0
     * @return the end of the block that contains the offset {@code to - 1}
     */
    int load(byte[] content, int from, int to) {
        int block = from;
        for (; block < to; block += blockBytes) {
            encodeBlock(block, Arrays.copyOfRange(content, block, block + blockBytes), tree::append);
        }
        return block;
    }

    /**
     * Passes the entries that encode a block to {@code entries}, in key order. A nearly uniform block is encoded as a
     * base of one byte, or none for zeros, and a few edits.
     */
    private void encodeBlock(int block, byte[] content, BiConsumer<byte[], byte[]> entries) {
        for (byte fill : FILLS) {
            List<Span> edits = differences(content, fill);
            if (edits != null) {
                if (fill != 0) {
                    entries.accept(baseKey(block), new byte[] {fill});
                }
                for (Span edit : edits) {
                    entries.accept(editKey(block + edit.from), Arrays.copyOfRange(content, edit.from, edit.to));
                }
                return;
            }
        }
        int end = content.length;
        while (end > 2 && content[end - 1] == 0) {
            end--;
        }
        entries.accept(baseKey(block), end == content.length ? content : Arrays.copyOf(content, end));
    }

    /**
     * Returns the ranges in which a block has other bytes than {@code fill}, or null if they are too many or too long.
     */
    private @Nullable List<Span> differences(byte[] content, byte fill) {
        List<Span> spans = new ArrayList<>();
        for (int from = skip(content, 0, fill); from < content.length; ) {
            int to = from;
            int next = from;
            while (next < content.length && next - to < EDIT_OVERHEAD_BYTES && to - from <= maxEdits) {
                to = next + 1;
                next = skip(content, to, fill);
            }
            if (to - from > maxEdits || spans.size() == maxEdits / 2) {
                return null;
            }
            spans.add(new Span(from, to));
            from = next;
        }
        return spans;
    }

    /** Returns the first index from {@code from} on whose byte is not {@code fill}, or else the array's length. */
    private static int skip(byte[] content, int from, byte fill) {
        if (from == content.length || content[from] != fill) {
            return from;
        }
        // Comparing the array with itself, shifted by one byte, uses vector instructions.
        int run = Arrays.mismatch(content, from, content.length - 1, content, from + 1, content.length);
        return run < 0 ? content.length : from + run + 1;
    }

    // ---- keys

    private int blockOf(int offset) {
        return offset - offset % blockBytes;
    }

    /** Returns the number of entries that start before an offset. */
    private long rankOf(int offset) {
        return tree.lowerBound(baseKey(offset));
    }

    /** Returns the rank of the edit that contains an offset, or else of the first entry after that offset. */
    private long firstEditReaching(int offset) {
        long rank = tree.lowerBound(editKey(offset));
        Cursor previous = tree.descending(rank - 1);
        return previous.next() && isEdit(previous.key()) && spanOf(previous).to > offset ? rank - 1 : rank;
    }

    private Span editAt(long rank) {
        Cursor edit = tree.ascending(rank);
        edit.next();
        return spanOf(edit);
    }

    private static Span spanOf(Cursor edit) {
        int from = offsetOf(edit.key());
        return new Span(from, from + edit.valueLength());
    }

    private static byte[] baseKey(int offset) {
        return Ints.toByteArray(2 * offset);
    }

    private static byte[] editKey(int offset) {
        return Ints.toByteArray(2 * offset + 1);
    }

    private static int offsetOf(byte[] key) {
        return Ints.fromByteArray(key) / 2;
    }

    private static boolean isEdit(byte[] key) {
        return Ints.fromByteArray(key) % 2 == 1;
    }
}
