package io.murmur.datatypes.waiting;

import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes what a value offers to blocked commands, so that two summaries show whether a write has added or removed
 * elements.
 *
 * @param type null unless the value is a list, a sorted set or a stream
 * @param entriesAdded the number of entries that a stream has ever had, or 0 for the other types
 */
public record Supply(@Nullable DataType type, long size, long entriesAdded) {

    private static final Supply NONE = new Supply(null, 0, 0);

    /** Summarizes a value or tombstone. Reads no pages. A damaged value offers nothing, and can still be deleted. */
    public static Supply of(@Nullable Cell cell, PageContext pages) {
        if (!(cell instanceof Cell.Live live)) {
            return NONE;
        }
        try {
            return switch (live.kind()) {
                case LIST, PAGED_LIST ->
                    new Supply(DataType.LIST, ElementList.of(live, 0, pages).size(), 0);
                case SORTED_SET, PAGED_SORTED_SET ->
                    new Supply(
                            DataType.SORTED_SET,
                            ScoredMembers.of(live, 0, pages).size(),
                            0);
                case STREAM -> {
                    EntryStream stream = EntryStream.of(live, 0, pages);
                    yield new Supply(
                            DataType.STREAM, stream.length(), stream.history().entriesAdded());
                }
                default -> NONE;
            };
        } catch (DamagedCollectionException e) {
            return NONE;
        }
    }

    /** Returns whether elements have been added. */
    public boolean hasGrownSince(Supply earlier) {
        return size > 0 && (type != earlier.type || size > earlier.size || entriesAdded != earlier.entriesAdded);
    }

    /** Returns whether elements have been removed, unless as many have been added. */
    public boolean hasShrunkSince(Supply earlier) {
        return earlier.size > 0 && (type != earlier.type || size < earlier.size);
    }

    /** Returns whether a stream is too short to hold all entries that have been added. */
    public boolean hasTrimmedEntriesAddedSince(Supply earlier) {
        return size < entriesAdded - earlier.entriesAdded;
    }
}
