package io.murmur.migration.data;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.ToLongFunction;

/** Divides keys into batches whose values fit in memory together. */
public final class SizedBatches {
    /** A batch is larger only if it has a single key. */
    private static final long MAX_BYTES = 8 << 20;

    private SizedBatches() {}

    /** Returns batches that are not empty, in the order of the items. */
    public static <T> List<List<T>> of(Collection<T> items, ToLongFunction<T> bytes) {
        List<List<T>> batches = new ArrayList<>();
        long batchBytes = 0;
        for (T item : items) {
            long size = bytes.applyAsLong(item);
            if (batches.isEmpty() || batchBytes + size > MAX_BYTES) {
                batches.add(new ArrayList<>());
                batchBytes = 0;
            }
            batches.getLast().add(item);
            batchBytes += size;
        }
        return batches;
    }
}
