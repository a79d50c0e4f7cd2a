package io.murmur.datatypes.operation;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;

/** Recognizes the queues that eviction may remove. Thread-safe. */
public final class EmptyQueues {

    /**
     * The minimum age of an unused queue's last message. It is far above the clock drift, so that a new queue under the
     * same key cannot repeat the ID of an old message.
     */
    private static final long MIN_IDLE_MILLIS = 10_000;

    private EmptyQueues() {}

    /**
     * Returns whether a cell is an empty queue that has had only Java workers, and no recent message. Java clients
     * create such a queue again when they need it, whereas a Redis worker would lose its group.
     */
    public static boolean isUnused(Cell.Live cell, long wallMillis) {
        if (!EntryStream.isStream(cell)) {
            return false;
        }
        try {
            EntryStream stream = EntryStream.of(cell, wallMillis, MemoryPages.none());
            boolean isIdle = Long.compareUnsigned(stream.lastId().millis(), wallMillis - MIN_IDLE_MILLIS) <= 0;
            ConsumerGroup workers = isIdle && stream.length() == 0 ? stream.group(QueueOperations.GROUP) : null;
            return workers != null
                    && workers.consumerCount() > 0
                    // All trees together hold nothing but this group and its consumers.
                    && StoredRoot.of(cell.value()).entryCount() == 1 + workers.consumerCount()
                    && workers.consumers().stream()
                            .allMatch(consumer -> QueueOperations.isJavaConsumer(consumer.name()));
        } catch (MissingPages | DamagedCollectionException e) {
            return false;
        }
    }
}
