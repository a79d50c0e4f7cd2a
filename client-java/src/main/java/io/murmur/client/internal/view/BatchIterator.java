package io.murmur.client.internal.view;

import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over a collection, fetching one batch at a time. Not thread-safe. */
final class BatchIterator<T> implements Iterator<T> {
    /** Fetches batches synchronously. */
    interface Batches {
        /** Returns about {@code count} elements after the previous batch, if any. The last batch has the number 0. */
        Elements next(@Nullable Elements previous, int count);
    }

    private final Batches batches;
    private final Function<ViewElement, T> decode;
    private @Nullable Elements batch;
    private Iterator<ViewElement> remaining = Collections.emptyIterator();
    private final BatchSize batchSize;

    BatchIterator(Batches batches, Function<ViewElement, T> decode) {
        this(batches, BatchSize.FOR_ITERATION, decode);
    }

    BatchIterator(Batches batches, int batchSize, Function<ViewElement, T> decode) {
        this.batchSize = new BatchSize(batchSize);
        this.batches = batches;
        this.decode = decode;
    }

    @Override
    public boolean hasNext() {
        while (!remaining.hasNext() && (batch == null || batch.number() != 0)) {
            batch = batchSize.request(count -> batches.next(batch, count));
            remaining = batch.elements().iterator();
        }
        return remaining.hasNext();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException("no more elements");
        }
        return decode.apply(remaining.next());
    }
}
