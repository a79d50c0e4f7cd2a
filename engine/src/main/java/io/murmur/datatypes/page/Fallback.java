package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last value of a key that every region can read. A root carries a fallback while it needs pages that some region
 * may lack, because the root can reach that region without them. {@link FallbackResolver} removes or restores the
 * fallback. The nested types are the resolver's atomic operations, which return whether the root still had the expected
 * fallback.
 *
 * @param value the earlier value, or null if the key is deleted instead
 * @param expiresAtMillis the expiry time of that value
 * @param quorumId the {@link PageQuorum} that holds all pages of the root
 * @param stamp changes whenever the root starts to need further pages that some region may lack
 */
public record Fallback(@Nullable TypedValue value, long expiresAtMillis, String quorumId, long stamp) {

    /**
     * The maximum size of a fallback's value. It leaves space in the cell for the root and its inline pages, and
     * exceeds the size of an earlier root with {@link PageSettings#maxBacklogBytes} of inline pages.
     */
    private static final int MAX_VALUE_BYTES = 4 << 20;

    /** Returns the fallback of the root in a cell, or null. A malformed root has none, so it can be overwritten. */
    public static @Nullable Fallback of(@Nullable Cell cell) {
        try {
            StoredRoot root = RootSteps.rootOf(cell);
            byte[] encoded = root == null ? null : root.fallback();
            return encoded == null ? null : decode(new WireReader(encoded));
        } catch (DamagedCollectionException | MalformedException e) {
            return null;
        }
    }

    /**
     * Returns the fallback for a root that replaces a cell.
     *
     * @param keepsString whether the key can return to a flat string
     */
    static Fallback replacing(Cell replaced, boolean keepsString, PageQuorum quorum) {
        Fallback earlier = of(replaced);
        if (earlier != null) {
            return earlier;
        }
        return replaced instanceof Cell.Live live
                        && (live.value().isString()
                                ? keepsString
                                : live.value().isCollection() || live.value().isPaged())
                        && live.value().length() <= MAX_VALUE_BYTES
                ? new Fallback(live.value(), live.expiresAtMillis(), quorum.id(), 0)
                : new Fallback(null, Cell.NEVER, quorum.id(), 0);
    }

    /** Returns whether a cell has a flat string that is too large to be a fallback. */
    static boolean isOversizedString(Cell cell) {
        return cell instanceof Cell.Live live
                && live.value().isString()
                && live.value().length() > MAX_VALUE_BYTES;
    }

    private static Fallback decode(WireReader in) {
        long expiresAtMillis = in.readLong();
        String quorumId = in.readText(in.remaining());
        long stamp = in.readLong();
        TypedValue value = in.remaining() == 0 ? null : TypedValue.of(in.readByte(), in.readBytes(MAX_VALUE_BYTES));
        return new Fallback(value, expiresAtMillis, quorumId, stamp);
    }

    /** Returns the root with this fallback. */
    TypedValue attachTo(StoredRoot root) {
        WireWriter out = new WireWriter();
        out.writeLong(expiresAtMillis);
        out.writeText(quorumId, Integer.MAX_VALUE);
        out.writeLong(stamp);
        if (value != null) {
            out.writeByte(value.kindCode());
            out.writeBytes(value.bytes(), MAX_VALUE_BYTES);
        }
        return root.withFallback(out.toByteArray());
    }

    /**
     * Returns this fallback with a new {@link #stamp}, for a root that needs further pages or belongs to another
     * collection.
     */
    Fallback restamped(StoredRoot root, List<PageName> pages) {
        long next = 31 * (31 * stamp + root.id().hashCode()) + pages.hashCode();
        return new Fallback(value, expiresAtMillis, quorumId, next);
    }

    /** Returns the lowest page number that some region may lack, given a root that carries this fallback. */
    long firstUncertainPage(StoredRoot root) {
        StoredRoot earlier = value != null && value.isPaged() ? StoredRoot.of(value) : null;
        if (earlier == null || !earlier.id().equals(root.id())) {
            return 0;
        }
        return earlier.inlinePages().stream()
                .map(Page::name)
                .mapToLong(PageName::number)
                .reduce(earlier.nextPageNumber(), Math::min);
    }

    /** Records that a quorum holds all pages of the root. Removes the fallback if that quorum is in every region. */
    public record Confirm(Fallback expected, String quorumId) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            if (current == null || !expected.equals(of(current))) {
                return new Update.Keep<>(false);
            }
            StoredRoot root = StoredRoot.of(current.value());
            TypedValue next = quorumId.equals(PageQuorum.ALL_REGIONS.id())
                    ? root.withFallback(null)
                    : new Fallback(expected.value, expected.expiresAtMillis, quorumId, expected.stamp).attachTo(root);
            return new Update.Put<>(next, current.expiresAtMillis(), true);
        }

        @Override
        public boolean isRewrite() {
            return true;
        }
    }

    /** Replaces a root whose pages are lost or unreachable with the earlier value. */
    public record Restore(Fallback expected) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            if (!expected.equals(of(current))) {
                return new Update.Keep<>(false);
            }
            return expected.value == null || expected.expiresAtMillis <= wallMillis
                    ? new Update.Remove<>(true)
                    : new Update.Put<>(expected.value, expected.expiresAtMillis, true);
        }
    }
}
