package io.murmur.antientropy;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects items up to a size limit in bytes. The first item is always accepted, so that paging always makes progress.
 */
final class BoundedPage<T> {

    private final long maxBytes;
    private final List<T> items = new ArrayList<>();
    private long bytes;

    BoundedPage(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds the item if it fits. After this returns false, the caller must not offer further items. */
    boolean offer(T item, long itemBytes) {
        if (!items.isEmpty() && bytes + itemBytes > maxBytes) {
            return false;
        }
        items.add(item);
        bytes += itemBytes;
        return true;
    }

    /** Estimates how many more offers it takes until one is rejected. */
    int remainingOffers() {
        if (items.isEmpty() || bytes == 0) {
            return Integer.MAX_VALUE;
        }
        return Math.clamp(Math.max(0, maxBytes - bytes) * items.size() / bytes * 9 / 8 + 1, 1, Integer.MAX_VALUE);
    }

    int size() {
        return items.size();
    }

    List<T> items() {
        return List.copyOf(items);
    }
}
