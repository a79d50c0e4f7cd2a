package io.murmur.client;

import java.util.Collection;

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

    @Override
    SetView<E> withOptions(RequestOptions options);
}
