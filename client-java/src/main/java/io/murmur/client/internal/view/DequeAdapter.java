package io.murmur.client.internal.view;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.AbstractQueue;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.Objects;
import java.util.Spliterator;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Implements {@link io.murmur.client.ListView#asDeque}. */
final class DequeAdapter<E> extends AbstractQueue<E> implements BlockingDeque<E> {
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private final DefaultListView<E> view;
    private final List<E> list;

    DequeAdapter(DefaultListView<E> view) {
        this.view = view;
        this.list = view.asList();
    }

    @Override
    public void addFirst(E element) {
        view.addFirst(element);
    }

    @Override
    public boolean offerFirst(E element) {
        addFirst(element);
        return true;
    }

    @Override
    public boolean offerFirst(E element, long timeout, TimeUnit unit) {
        return offerFirst(element);
    }

    @Override
    public void putFirst(E element) {
        addFirst(element);
    }

    @Override
    public @Nullable E peekFirst() {
        return view.peekFirst().orElse(null);
    }

    @Override
    public E getFirst() {
        return view.peekFirst().orElseThrow();
    }

    @Override
    public @Nullable E pollFirst() {
        return view.pollFirst().orElse(null);
    }

    @Override
    public E removeFirst() {
        return view.pollFirst().orElseThrow();
    }

    @Override
    public @Nullable E pollFirst(long timeout, TimeUnit unit) throws InterruptedException {
        return view.pollFirst(Duration.ofNanos(unit.toNanos(timeout))).orElse(null);
    }

    @Override
    public E takeFirst() throws InterruptedException {
        return view.pollFirst(FOREVER).orElseThrow();
    }

    @Override
    public boolean removeFirstOccurrence(@Nullable Object element) {
        return view.codec().cast(element).map(view::removeFirstOccurrence).orElse(false);
    }

    @Override
    public void addLast(E element) {
        view.addLast(element);
    }

    @Override
    public boolean offerLast(E element) {
        addLast(element);
        return true;
    }

    @Override
    public boolean offerLast(E element, long timeout, TimeUnit unit) {
        return offerLast(element);
    }

    @Override
    public void putLast(E element) {
        addLast(element);
    }

    @Override
    public @Nullable E peekLast() {
        return view.peekLast().orElse(null);
    }

    @Override
    public E getLast() {
        return view.peekLast().orElseThrow();
    }

    @Override
    public @Nullable E pollLast() {
        return view.pollLast().orElse(null);
    }

    @Override
    public E removeLast() {
        return view.pollLast().orElseThrow();
    }

    @Override
    public @Nullable E pollLast(long timeout, TimeUnit unit) throws InterruptedException {
        return view.pollLast(Duration.ofNanos(unit.toNanos(timeout))).orElse(null);
    }

    @Override
    public E takeLast() throws InterruptedException {
        return view.pollLast(FOREVER).orElseThrow();
    }

    @Override
    public boolean removeLastOccurrence(@Nullable Object element) {
        return view.codec().cast(element).map(view::removeLastOccurrence).orElse(false);
    }

    @Override
    public boolean offer(E element) {
        return offerLast(element);
    }

    @Override
    public boolean offer(E element, long timeout, TimeUnit unit) {
        return offerLast(element);
    }

    @Override
    public void put(E element) {
        addLast(element);
    }

    @Override
    public void push(E element) {
        addFirst(element);
    }

    @Override
    public boolean addAll(Collection<? extends E> elements) {
        return view.addAllInParts(elements);
    }

    @Override
    public @Nullable E peek() {
        return peekFirst();
    }

    @Override
    public @Nullable E poll() {
        return pollFirst();
    }

    @Override
    public @Nullable E poll(long timeout, TimeUnit unit) throws InterruptedException {
        return pollFirst(timeout, unit);
    }

    @Override
    public E take() throws InterruptedException {
        return takeFirst();
    }

    @Override
    public E pop() {
        return removeFirst();
    }

    @Override
    public boolean remove(@Nullable Object element) {
        return removeFirstOccurrence(element);
    }

    @Override
    public boolean contains(@Nullable Object element) {
        return list.contains(element);
    }

    @Override
    public int size() {
        return list.size();
    }

    @Override
    public int remainingCapacity() {
        return Integer.MAX_VALUE;
    }

    @Override
    public void clear() {
        view.clear();
    }

    @Override
    public int drainTo(Collection<? super E> target) {
        return drainTo(target, Integer.MAX_VALUE);
    }

    @Override
    public int drainTo(Collection<? super E> target, int maxElements) {
        if (Objects.requireNonNull(target, "target") instanceof DequeAdapter<?> other
                && other.view.requests().key().equals(view.requests().key())) {
            throw new IllegalArgumentException("cannot drain a deque to itself");
        }
        // Replicas can repeat only small results after a lost reply, and a failing target loses the rest of a batch.
        BatchSize batchSize = new BatchSize(BatchSize.FOR_ITERATION);
        // Stop at the present size, or fast producers could keep this method from returning.
        int limit = Math.min(maxElements, size());
        int drained = 0;
        while (drained < limit) {
            int remaining = limit - drained;
            List<E> batch = batchSize.request(count -> view.pollFirst(Math.min(count, remaining)));
            if (batch.isEmpty()) {
                break;
            }
            target.addAll(batch);
            drained += batch.size();
        }
        return drained;
    }

    @Override
    public Iterator<E> iterator() {
        return list.iterator();
    }

    @Override
    public Spliterator<E> spliterator() {
        return RemoteSet.unsized(iterator(), Spliterator.ORDERED);
    }

    @Override
    public Iterator<E> descendingIterator() {
        ListIterator<E> cursor = new ListCursor<>(view, size());
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return cursor.hasPrevious();
            }

            @Override
            public E next() {
                return cursor.previous();
            }

            @Override
            public void remove() {
                cursor.remove();
            }
        };
    }
}
