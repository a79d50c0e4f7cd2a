package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes a range of a string to a visitor in parts, so that its length is not limited by memory. If a page is missing,
 * the next run continues with the same part. Not thread-safe.
 */
final class BitScan {

    private static final int PART_BYTES = 256 << 10;

    /** The number of parts that an event loop may read. */
    private static final int MAX_FAST_PARTS = 4;

    /** Computes a reply from the bits of a range. */
    interface Visitor {

        /**
         * Receives the next bits, and returns whether it needs more.
         *
         * @param start the offset of the first bit of {@code part} in the string
         * @param first the first bit of {@code part} that is in the range
         * @param last the last one
         */
        boolean visit(byte[] part, long start, long first, long last);

        /** Returns the result for the range from {@code first} to {@code last}, which may be empty. */
        Reply reply(long first, long last);
    }

    private final Bits.Range range;
    private final boolean needsZeros;
    private final Supplier<Visitor> visitors;
    private Visitor visitor;
    private @Nullable TypedValue scanned;
    private int offset;
    private int parts;

    /**
     * Creates a scan for one command.
     *
     * @param needsZeros false if parts without a set bit may be omitted
     */
    BitScan(Bits.Range range, boolean needsZeros, Supplier<Visitor> visitors) {
        this.range = range;
        this.needsZeros = needsZeros;
        this.visitors = visitors;
        this.visitor = visitors.get();
    }

    /**
     * Scans a cell, or continues if the previous run had the same one.
     *
     * @throws CommandException if the value is not a string
     */
    Reply run(Cell.Live cell, PageContext pages) {
        if (!StringUpdates.isStringOrAbsent(cell)) {
            throw CommandException.wrongType();
        }
        long[] ends = range.bounds(StringValue.lengthOf(cell.value()));
        if (!cell.value().equals(scanned)) {
            scanned = cell.value();
            visitor = visitors.get();
            offset = (int) (ends[0] >> 3);
        }
        int end = (int) (ends[1] >> 3) + 1;
        while (offset < end) {
            if (parts >= MAX_FAST_PARTS) {
                pages.beforeSlowWork();
            }
            // A decoded string retains its pages, so each part uses a new copy.
            offset = visitPart(StringValue.of(cell, pages), ends, end);
            if (++parts > MAX_FAST_PARTS) {
                pages.releasePages();
            }
        }
        return visitor.reply(ends[0], ends[1]);
    }

    /** Visits the next part, and returns the offset at which to continue. */
    private int visitPart(StringValue string, long[] ends, int end) {
        int from = needsZeros ? offset : string.skipZeros(offset);
        int to = Math.min(end, from + PART_BYTES);
        if (from >= to) {
            return end;
        }
        long start = from * 8L;
        long first = Math.max(ends[0], start) - start;
        long last = Math.min(ends[1], to * 8L - 1) - start;
        return visitor.visit(string.read(from, to), start, first, last) ? to : end;
    }
}
