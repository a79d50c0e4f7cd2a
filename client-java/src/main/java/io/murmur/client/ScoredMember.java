package io.murmur.client;

/**
 * A member of a {@link SortedSetView} with its score. Immutable, and compared by value.
 *
 * @param <E> the type of the member
 */
public interface ScoredMember<E> {
    /** Returns the member. */
    E member();

    /** Returns the score, which is never NaN. */
    double score();
}
