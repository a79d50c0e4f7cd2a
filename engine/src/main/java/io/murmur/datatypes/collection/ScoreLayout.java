package io.murmur.datatypes.collection;

import io.murmur.datatypes.collection.ScoredMembers.Scored;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds the members of a sorted set. No score is NaN or negative zero. */
interface ScoreLayout extends NameLayout {

    @Nullable
    Double score(BinaryString member);

    /** Sets a member's score, and returns the previous one. */
    @Nullable
    Double put(BinaryString member, double score);

    /** Removes a member, and returns whether it existed. */
    boolean remove(BinaryString member);

    /** Counts the members that precede a position in the order by score and name. */
    int countBefore(Scored position);

    /** Returns a range of ranks, in a list that later changes do not affect. */
    List<Scored> range(int from, int to);

    void removeRange(int from, int to);

    /** Requests the pages for setting scores. */
    default void prefetchForPut(List<Scored> members) {}

    @Override
    default boolean contains(BinaryString name) {
        return score(name) != null;
    }

    @Override
    default List<BinaryString> names(int from, int to) {
        return range(from, to).stream().map(Scored::member).toList();
    }

    /** Requests the pages for several calls of {@link #countBefore}. */
    default void prefetchPositions(List<Scored> positions) {}
}
