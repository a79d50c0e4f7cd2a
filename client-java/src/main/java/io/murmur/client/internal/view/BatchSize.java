package io.murmur.client.internal.view;

import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException.Effect;
import java.util.function.IntFunction;

/** The number of elements in one request, which shrinks if they do not fit into a reply. Not thread-safe. */
final class BatchSize {
    /** The initial size for an iterator, whose caller may stop early. */
    static final int FOR_ITERATION = 256;

    private static final int DIVISOR = 4;

    private int size;

    BatchSize(int size) {
        this.size = size;
    }

    /** Sends a request for the given number of elements, and repeats it with fewer while a node rejects it. */
    <T> T request(IntFunction<T> request) {
        while (true) {
            try {
                return request.apply(size);
            } catch (InvalidRequestException e) {
                if (size == 1 || e.effect() != Effect.NONE) {
                    throw e;
                }
                size = Math.max(1, size / DIVISOR);
            }
        }
    }
}
