package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts the elements of a collection of any type, for diagnostics. */
public final class CollectionSizes {

    private CollectionSizes() {}

    /**
     * Returns the number of unexpired elements, or nothing if the value is absent, malformed or not a collection.
     *
     * @throws MissingPages if pages are needed to subtract the expired elements
     */
    public static Optional<Integer> of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null || !cell.value().isCollection()) {
            return Optional.empty();
        }
        try {
            return switch (DataType.of(cell.value())) {
                case STRING -> Optional.empty();
                case HASH -> Optional.of(HashFields.of(cell, nowMillis, pages).size());
                case SET -> Optional.of(MemberSet.of(cell, nowMillis, pages).size());
                case SORTED_SET ->
                    Optional.of(ScoredMembers.of(cell, nowMillis, pages).size());
                case LIST -> Optional.of(ElementList.of(cell, nowMillis, pages).size());
                case STREAM ->
                    Optional.of(EntryStream.of(cell, nowMillis, pages).size());
            };
        } catch (MissingPages e) {
            throw e;
        } catch (RuntimeException malformed) {
            return Optional.empty();
        }
    }
}
