package io.murmur.redis.rdb;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** Hands over the leading elements of a large collection while it is read, which bounds the memory. Not thread-safe. */
final class ValueSplitter {

    /** The approximate heap usage of an element, without its bytes. */
    private static final int ELEMENT_OVERHEAD_BYTES = 128;

    private final RdbReader in;
    private final long partBytes;
    private final PartHandler handler;

    ValueSplitter(RdbReader in, long partBytes, PartHandler handler) {
        this.in = in;
        this.partBytes = partBytes;
        this.handler = handler;
    }

    /** Receives each part but the last. */
    interface PartHandler {
        void accept(RedisValue part) throws IOException;
    }

    /** Returns a splitter that keeps every value whole. */
    static ValueSplitter none(RdbReader in) {
        return new ValueSplitter(in, Long.MAX_VALUE, part -> {});
    }

    /** Hands over and removes the elements if they fill a part. Call it before reading more. */
    <T> void splitIfFull(List<T> elements, Function<List<T>, RedisValue> toValue) throws IOException {
        if (!elements.isEmpty() && in.valueBytes() + (long) ELEMENT_OVERHEAD_BYTES * elements.size() >= partBytes) {
            handler.accept(toValue.apply(List.copyOf(elements)));
            elements.clear();
            in.startValue();
        }
    }
}
