package io.murmur.engine.survey;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.protocol.lock.Permits;
import io.murmur.quorum.lock.LeaseSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of values that a {@link QueueMonitor} reads. Each kind has its own capacity, so that one kind cannot crowd
 * out another.
 */
enum WatchedKind {
    STREAM(100),
    FEED(100),
    FLAT_LIST(10),
    PAGED_LIST(20),
    LEASES(100),
    REDISSON_LOCK(100);

    private final int capacity;

    WatchedKind(int capacity) {
        this.capacity = capacity;
    }

    /** Returns how many keys of this kind a shard monitors in each cache. */
    int capacity() {
        return capacity;
    }

    /**
     * Classifies a value without decoding it, or returns null if it is neither a queue nor a lock. Runs for every
     * write.
     */
    static @Nullable WatchedKind of(Key key, Cell.Live cell) {
        if (!key.isEntry()) {
            return ConsumerStateEntry.groupOf(key) == null ? null : FEED;
        }
        return switch (cell.kind()) {
            case STREAM -> STREAM;
            case LIST -> FLAT_LIST;
            case PAGED_LIST -> PAGED_LIST;
            case HASH -> LockReader.mayBeRedissonLock(cell) ? REDISSON_LOCK : null;
            case STRING -> Permits.hasLeases(key) && LeaseSnapshot.hasClaims(cell) ? LEASES : null;
            default -> null;
        };
    }
}
