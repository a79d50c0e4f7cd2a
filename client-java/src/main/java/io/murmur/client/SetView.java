package io.murmur.client;

import java.util.Collection;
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

    /** Removes and returns members that are chosen as by {@link #random}. */
    Set<E> pollRandom(int count);

    /** Returns this set as a {@code Set}, without contacting the cluster; see {@link CollectionView}. */
    Set<E> asSet();

    @Override
    SetView<E> withOptions(RequestOptions options);
}
