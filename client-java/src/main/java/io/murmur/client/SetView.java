package io.murmur.client;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * A view of a Redis set. Iteration has no defined order. See {@link CollectionView} for errors and thread-safety.
 *
 * @param <E> the type of the members
 */
public interface SetView<E> extends CollectionView, Iterable<E> {
    /** Returns whether a member exists. */
    boolean contains(E member);

    /** Adds a member, and returns whether it is new. */
    boolean add(E member);

    /** Adds the members, and returns how many are new. */
    long addAll(Collection<? extends E> members);

    /** Removes a member, and returns whether it existed. */
    boolean remove(E member);

    /** Removes the members, and returns how many existed. */
    long removeAll(Collection<? extends E> members);

    /**
     * Returns distinct members, chosen at random. Returns fewer than {@code count} if the set has fewer.
     *
     * @param count from 1 to 10,000
     * @throws IllegalArgumentException if {@code count} is out of range
     */
    Set<E> random(int count);

    /**
     * Removes and returns members that are chosen as by {@link #random}. If one cannot be decoded, this method drops it,
     * adds the others again in a second request, and throws.
     */
    Set<E> pollRandom(int count);

    /**
     * Returns the members of this set and of all others at one instant, as an unmodifiable copy. The sets may be in any
     * caches of the same client, and should have the same codec.
     *
     * <p>A node locks the sets while it combines them, which this view's timeout must allow for. If they are in
     * different caches, or the result exceeds 15 MiB, the client reads them in a
     * {@linkplain MurmurClient#transaction transaction} instead, which starts again if they change.
     *
     * @throws IllegalArgumentException if a set belongs to another client, or to a transaction of which this view is
     *     not part
     */
    Set<E> union(List<? extends SetView<E>> others);

    /** Returns the members of this set that all others have too, like {@link #union}. */
    Set<E> intersection(List<? extends SetView<E>> others);

    /** Returns the members of this set that no other has, like {@link #union}. */
    Set<E> difference(List<? extends SetView<E>> others);

    /**
     * Atomically replaces this set with the {@linkplain #union union} of the sources, which may include this set. It
     * gets the TTL of a new collection. Within one cache and outside a transaction, no member passes through the
     * client; otherwise the result must not exceed 15 MiB, and its members have no TTLs of their own.
     *
     * @throws IllegalArgumentException if there are no sources, or as for {@link #union}
     */
    void storeUnion(List<? extends SetView<E>> sources);

    /** Replaces this set with the members that all sources have, like {@link #storeUnion}. */
    void storeIntersection(List<? extends SetView<E>> sources);

    /** Replaces this set with the members of the first source that no other has, like {@link #storeUnion}. */
    void storeDifference(List<? extends SetView<E>> sources);

    /** Returns this set as a {@code Set}, without contacting the cluster; see {@link CollectionView}. */
    Set<E> asSet();

    @Override
    SetView<E> withOptions(RequestOptions options);
}
