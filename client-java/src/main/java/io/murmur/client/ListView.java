package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingDeque;

/**
 * A view of a Redis list, which also serves as a stack or deque. Indexes start at 0. A method that changes the list at
 * an index outside it throws an {@link IndexOutOfBoundsException}. See {@link CollectionView} for other errors and
 * thread-safety.
 *
 * <p>Iteration uses indexes, so it skips or repeats elements if earlier ones are removed or inserted meanwhile.
 *
 * <p>A polled element is gone even if the application fails before it has processed the element. Use a
 * {@link QueueView} for work that must not be lost.
 *
 * @param <E> the type of the elements
 */
public interface ListView<E> extends CollectionView, Iterable<E> {
    /** Returns the element at an index; empty if the index is outside the list. */
    Optional<E> get(long index);

    /** Returns the first element; empty if there is none. */
    default Optional<E> peekFirst() {
        return get(0);
    }

    /** Returns the last element; empty if there is none. */
    default Optional<E> peekLast() {
        return range(IndexRange.last(1)).stream().findFirst();
    }

    /**
     * Returns consecutive elements in their order. The result is from one instant if it has at most 10,000 elements
     * and 15 MiB, and is otherwise read in several requests.
     */
    List<E> range(IndexRange indexes);

    /** Returns the index of an element's first occurrence; empty if there is none. */
    OptionalLong indexOf(E element);

    /** Returns the index of an element's last occurrence; empty if there is none. */
    OptionalLong lastIndexOf(E element);

    /** Prepends an element, and returns the new size. */
    long addFirst(E element);

    /** Appends an element, and returns the new size. */
    long addLast(E element);

    /** Appends elements in their order, and returns the new size. */
    long addAll(Collection<? extends E> elements);

    /** Inserts an element before an index, which may equal the size. Returns the new size. */
    long add(long index, E element);

    /** Replaces the element at an index, and returns the previous one. */
    E set(long index, E element);

    /** Removes and returns the element at an index. */
    E removeAt(long index);

    /** Removes the first occurrence of an element, and returns whether there was one. */
    boolean removeFirstOccurrence(E element);

    /** Removes the last occurrence of an element, and returns whether there was one. */
    boolean removeLastOccurrence(E element);

    /** Removes all occurrences of an element, and returns their number. */
    long removeAllOccurrences(E element);

    /** Removes consecutive elements, and returns their number. */
    long removeRange(IndexRange indexes);

    /** Keeps only the given elements, and returns how many others it has removed. */
    long trim(IndexRange kept);

    /** Removes and returns the first element; empty if there is none. */
    Optional<E> pollFirst();

    /** Removes and returns the last element; empty if there is none. */
    Optional<E> pollLast();

    /**
     * Removes and returns the first elements, or fewer than {@code count} if the list has fewer. If one cannot be
     * decoded, this method drops it, prepends the others again in a second request, and throws.
     *
     * @param count from 1 to 10,000
     * @throws IllegalArgumentException if {@code count} is out of range
     */
    List<E> pollFirst(int count);

    /**
     * Waits until the list has an element, and removes and returns the first one. Nodes only report that an element has
     * arrived, and the client then requests it, so a client that dies while it waits takes none.
     *
     * @param maxWait how long to wait, independently of the request timeout; zero or less does not wait
     * @return the element; empty if none became available in time
     * @throws InterruptedException if the thread is interrupted while it waits; no element has been removed
     */
    Optional<E> pollFirst(Duration maxWait) throws InterruptedException;

    /** Waits like {@link #pollFirst(Duration)}, and removes and returns the last element. */
    Optional<E> pollLast(Duration maxWait) throws InterruptedException;

    /**
     * Returns this list as a {@code List}, without contacting the cluster; see {@link CollectionView}. An iterator
     * throws a {@link java.util.ConcurrentModificationException} instead of replacing or removing an element that
     * differs from the one that it has returned. {@link List#sort} is one transaction for a list of up to 14 MiB.
     */
    List<E> asList();

    /** Returns this list as an unbounded {@code BlockingDeque}, like {@link #asList}. */
    BlockingDeque<E> asDeque();

    @Override
    ListView<E> withOptions(RequestOptions options);
}
