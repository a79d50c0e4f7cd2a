package io.murmur.client.internal.view;

import io.murmur.client.CollectionView;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/** Base class of the sets whose elements other clients may change at any time. Thread-safe. */
abstract class RemoteSet<E> extends AbstractSet<E> {
    private final CollectionView view;

    RemoteSet(CollectionView view) {
        this.view = view;
    }

    /** Returns an iterator that need not support removal. */
    abstract Iterator<E> scan();

    /** Removes an element that the iterator has returned. */
    void removeScanned(E element) {
        remove(element);
    }

    @Override
    public final int size() {
        return Math.toIntExact(view.size());
    }

    @Override
    public final void clear() {
        view.clear();
    }

    @Override
    public final Iterator<E> iterator() {
        Iterator<E> elements = scan();
        return new Iterator<>() {
            private @Nullable E last;

            @Override
            public boolean hasNext() {
                return elements.hasNext();
            }

            @Override
            public E next() {
                E next = elements.next();
                last = next;
                return next;
            }

            @Override
            public void remove() {
                if (last == null) {
                    throw new IllegalStateException("call next() before remove()");
                }
                removeScanned(last);
                last = null;
            }
        };
    }

    @Override
    public final Spliterator<E> spliterator() {
        return unsized(iterator(), Spliterator.DISTINCT);
    }

    /** Returns a spliterator without a size, because a stream fails if it gets another number of elements. */
    static <E> Spliterator<E> unsized(Iterator<E> elements, int characteristics) {
        return Spliterators.spliteratorUnknownSize(
                elements, characteristics | Spliterator.CONCURRENT | Spliterator.NONNULL);
    }
}
