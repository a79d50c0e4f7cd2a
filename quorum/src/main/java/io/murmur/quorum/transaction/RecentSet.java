package io.murmur.quorum.transaction;

import io.murmur.quorum.call.CallContext;
import java.time.Duration;
import java.util.LinkedHashMap;

/**
 * A bounded set whose elements expire two seconds after they were last added. It stores only their hash codes, so that
 * long keys take no memory, and has rare false positives.
 */
final class RecentSet<E> {

    private static final int MAX_SIZE = 1 << 10;
    private static final long RETENTION_NANOS = Duration.ofSeconds(2).toNanos();

    private final CallContext context;
    private final LinkedHashMap<Integer, Long> addedNanos = new LinkedHashMap<>();

    RecentSet(CallContext context) {
        this.context = context;
    }

    void add(E element) {
        addedNanos.putLast(element.hashCode(), context.now());
        if (addedNanos.size() > MAX_SIZE) {
            addedNanos.pollFirstEntry();
        }
    }

    boolean contains(E element) {
        Long added = addedNanos.get(element.hashCode());
        return added != null && context.now() - added < RETENTION_NANOS;
    }
}
