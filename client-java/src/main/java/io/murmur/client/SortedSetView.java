package io.murmur.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/**
 * A view of a Redis sorted set. Members are ordered by score, and then by their encoded bytes. Iteration is in
 * ascending order, and may skip or repeat a member whose score changes. A score of NaN causes an
 * {@link InvalidRequestException}. See {@link CollectionView} for other errors and thread-safety.
 *
 * <p>Bounds on scores are inclusive, and may be infinite. To exclude a bound, pass {@code Math.nextUp(min)} or
 * {@code Math.nextDown(max)}.
 *
 * @param <E> the type of the members
 */
public interface SortedSetView<E> extends CollectionView, Iterable<ScoredMember<E>> {
    /** Returns a member's score; empty if the member is absent. */
    OptionalDouble score(E member);

    /** Returns the number of members before a member; empty if the member is absent. */
    OptionalLong rank(E member);

    /** Returns the number of members after a member; empty if the member is absent. */
    OptionalLong reverseRank(E member);

    /**
     * Returns the members with the given ranks, in ascending order. The result is from one instant if it has at most
     * 10,000 members and 15 MiB, and is otherwise read in several requests.
     */
    List<ScoredMember<E>> range(IndexRange ranks);

    /** Returns members like {@link #range}, but in descending order, in which the highest score has rank 0. */
    List<ScoredMember<E>> reverseRange(IndexRange ranks);

    /** Returns the members with scores from {@code min} to {@code max}, inclusive. Iteration fetches the members. */
    Iterable<ScoredMember<E>> rangeByScore(double min, double max);

    /** Counts the members with scores from {@code min} to {@code max}, inclusive. */
    long count(double min, double max);

    /** Adds a member or changes its score, and returns whether the member is new. */
    boolean add(E member, double score);

    /** Adds the members or changes their scores, and returns how many are new. */
    long addAll(Map<? extends E, Double> scores);

    /** Adds to a member's score, and returns the sum. An absent member starts at 0. */
    double increment(E member, double delta);

    /** Removes a member, and returns whether it existed. */
    boolean remove(E member);

    /** Removes the members, and returns how many existed. */
    long removeAll(Collection<? extends E> members);

    /** Removes the members with the given ranks, and returns their number. */
    long removeRange(IndexRange ranks);

    /** Removes the members with scores from {@code min} to {@code max}, inclusive, and returns their number. */
    long removeRangeByScore(double min, double max);

    /** Removes and returns the member with the lowest score; empty if there are no members. */
    Optional<ScoredMember<E>> pollFirst();

    /** Removes and returns the member with the highest score; empty if there are no members. */
    Optional<ScoredMember<E>> pollLast();

    @Override
    SortedSetView<E> withOptions(RequestOptions options);
}
