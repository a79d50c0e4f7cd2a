package io.murmur.client.internal.view;

import static io.murmur.model.Checks.checkState;

import io.murmur.model.NameFormat;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.ListIterator;
import java.util.NoSuchElementException;

/** Iterates over a list in both directions, and holds one batch of its elements. Not thread-safe. */
final class ListCursor<E> implements ListIterator<E> {
    private static final int NONE = -1;

    private final DefaultListView<E> view;
    private final BatchSize batchSize = new BatchSize(BatchSize.FOR_ITERATION);
    private List<ViewElement> batch = new ArrayList<>();

    /** The index of the batch's first element. The position is always within the batch or at its end. */
    private int batchStart;

    private int position;

    /** The index of the element that was returned last, as long as it may be replaced or removed. */
    private int returned = NONE;

    ListCursor(DefaultListView<E> view, int position) {
        this.view = view;
        this.position = position;
        this.batchStart = position;
    }

    @Override
    public boolean hasNext() {
        if (position == batchStart + batch.size()) {
            List<ViewElement> following = batchSize.request(count -> view.read(position, count));
            // The element that was returned last must stay in the batch.
            int kept = Math.min(1, batch.size());
            batch = new ArrayList<>(batch.subList(batch.size() - kept, batch.size()));
            batch.addAll(following);
            batchStart = position - kept;
        }
        return position < batchStart + batch.size();
    }

    @Override
    public E next() {
        if (!hasNext()) {
            throw new NoSuchElementException("no more elements");
        }
        returned = position++;
        return view.decode(returnedElement());
    }

    @Override
    public boolean hasPrevious() {
        return position > 0;
    }

    @Override
    public E previous() {
        if (!hasPrevious()) {
            throw new NoSuchElementException("no more elements");
        }
        if (position == batchStart) {
            batch = new ArrayList<>(batchSize.request(count -> readBeforePosition(Math.min(count, position))));
            batchStart = position - batch.size();
        }
        returned = --position;
        return view.decode(returnedElement());
    }

    private List<ViewElement> readBeforePosition(int count) {
        List<ViewElement> preceding = view.read(position - count, count);
        if (preceding.size() < count) {
            throw concurrentChange();
        }
        return preceding;
    }

    @Override
    public int nextIndex() {
        return position;
    }

    @Override
    public int previousIndex() {
        return position - 1;
    }

    /** Keeps nothing of the previous element, because {@link List#sort} moves elements with this method. */
    @Override
    public void set(E element) {
        store(view.codec().encode(element));
    }

    /** Stores a changed copy of the element that was returned last, with its unknown properties. */
    void replace(E element) {
        store(view.codec().encodeReplacement(element, returnedElement().name()));
    }

    private void store(byte[] element) {
        ViewElement previous = returnedElement();
        ViewElement next = ViewElement.named(element);
        changeReturned(Opcode.LIST_SET, List.of(next, previous));
        batch.set(returned - batchStart, next);
    }

    @Override
    public void remove() {
        changeReturned(Opcode.LIST_REMOVE_AT, List.of(returnedElement()));
        batch.remove(returned - batchStart);
        position = returned;
        returned = NONE;
    }

    @Override
    public void add(E element) {
        List<ViewElement> added = view.codec().name(element);
        if (view.requests().number(Opcode.LIST_INSERT, added, position) == ViewOperation.NO_INDEX) {
            throw concurrentChange();
        }
        batch.addAll(position++ - batchStart, added);
        returned = NONE;
    }

    private ViewElement returnedElement() {
        checkState(returned != NONE, "call next() or previous() first");
        return batch.get(returned - batchStart);
    }

    private void changeReturned(Opcode type, List<ViewElement> elements) {
        if (view.requests().number(type, elements, returned) != 1) {
            throw concurrentChange();
        }
    }

    private ConcurrentModificationException concurrentChange() {
        return new ConcurrentModificationException(
                "the list at " + NameFormat.of(view.requests().key()) + " has changed during the iteration");
    }
}
