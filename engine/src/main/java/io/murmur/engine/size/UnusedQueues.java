package io.murmur.engine.size;

import io.murmur.model.Cell;

/** Recognizes the streams that may be evicted although they have no TTL, because no client would lose anything. */
@FunctionalInterface
public interface UnusedQueues {

    /** Returns whether a cell is such a stream at the given time, in epoch milliseconds. Reads no page. */
    boolean contains(Cell.Live cell, long wallMillis);
}
