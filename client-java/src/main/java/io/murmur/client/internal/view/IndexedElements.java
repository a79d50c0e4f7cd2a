package io.murmur.client.internal.view;

import io.murmur.client.IndexRange;
import io.murmur.client.internal.options.DefaultIndexRange;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the elements of a list or sorted set by their positions.
 *
 * @param forward the operation that takes a count and an offset
 * @param backward the same for the reverse order
 */
record IndexedElements<T>(ViewRequests requests, Opcode forward, Opcode backward, Function<ViewElement, T> decode) {
    IndexedElements<T> reversed() {
        return new IndexedElements<>(requests, backward, forward, decode);
    }

    Iterator<T> iterator() {
        return iterator(0, Long.MAX_VALUE, BatchSize.FOR_ITERATION);
    }

    /** Reads a range in as few requests as possible. */
    List<T> read(IndexRange indexes) {
        DefaultIndexRange range = DefaultIndexRange.of(indexes);
        List<T> elements = new ArrayList<>();
        if (range.count() > 0) {
            (range.isFromEnd() ? reversed() : this)
                    .iterator(range.offset(), range.count(), (int) Math.min(range.count(), ViewOperation.MAX_ELEMENTS))
                    .forEachRemaining(elements::add);
        }
        if (range.isFromEnd()) {
            Collections.reverse(elements);
        }
        return Collections.unmodifiableList(elements);
    }

    /** Numbers each batch but the last with the count of the elements so far. */
    private Iterator<T> iterator(long offset, long count, int batchSize) {
        BatchIterator.Batches batches = (previous, size) -> {
            long before = previous == null ? 0 : previous.number();
            long requested = Math.min(size, count - before);
            List<ViewElement> batch = requests.execute(forward, List.of(), requested, offset + before)
                    .elements();
            long total = before + batch.size();
            return Elements.of(batch.size() < requested || total == count ? 0 : total, batch);
        };
        return new BatchIterator<>(batches, batchSize, decode);
    }
}
