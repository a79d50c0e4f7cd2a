package io.murmur.engine.expiry;

import io.murmur.spi.Deadline;
import io.murmur.spi.DeadlineIndex;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the next {@linkplain Deadline deadlines} of one partition in one {@link DeadlineIndex}. The buffer contains
 * all unprocessed deadlines up to {@link #loadedUpTo}. Later deadlines stay in the storage until the buffer has
 * capacity for them. Confined to the shard's thread.
 */
final class DeadlineQueue {

    private static final int PAGE_SIZE = 64;

    /** Approximate heap size of a deadline, excluding the bytes of its key. */
    private static final int ENTRY_BYTES = 112;

    private static final Deadline END = Deadline.at(Long.MAX_VALUE);

    private final String index;
    private final int firstSlot;
    private final int lastSlot;
    private final NavigableSet<Deadline> buffer = new TreeSet<>();
    private Deadline loadedUpTo;
    private long bytes;
    private long maxBytes;
    private boolean isLoading;

    /** Creates a queue that skips the stored deadlines before {@code sinceMillis}. */
    DeadlineQueue(String index, int firstSlot, int lastSlot, long sinceMillis) {
        this.index = index;
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
        this.loadedUpTo = Deadline.at(sinceMillis);
    }

    String index() {
        return index;
    }

    /** Sets the size of the buffer, which always has capacity for one deadline. */
    void setMaxBytes(long limit) {
        maxBytes = limit;
    }

    /** Adds the deadline of a stored cell. */
    void add(Deadline deadline) {
        if (deadline.compareTo(loadedUpTo) <= 0 && buffer.add(deadline)) {
            bytes += bytesOf(deadline);
            while (bytes > maxBytes && buffer.size() > 1) {
                remove(buffer.last());
                loadedUpTo = buffer.last();
            }
        }
    }

    void remove(Deadline deadline) {
        bytes -= buffer.remove(deadline) ? bytesOf(deadline) : 0;
    }

    private static int bytesOf(Deadline deadline) {
        return ENTRY_BYTES + deadline.key().bytes().length;
    }

    /** Returns the first buffered deadline, or null. */
    @Nullable
    Deadline peek() {
        return buffer.isEmpty() ? null : buffer.first();
    }

    /** Returns a time such that all earlier deadlines have been removed from this queue. */
    long takenUpToMillis() {
        return (buffer.isEmpty() ? loadedUpTo : buffer.first()).atMillis();
    }

    /**
     * Reads more deadlines from the storage if the buffer is nearly empty. Runs the callback only if the read succeeds
     * and its result is still usable.
     */
    void refill(DeadlineIndex storage, Runnable callback) {
        if (isLoading || bytes > maxBytes / 4 || loadedUpTo.atMillis() == END.atMillis()) {
            return;
        }
        isLoading = true;
        Deadline after = loadedUpTo;
        storage.list(index, firstSlot, lastSlot, after, PAGE_SIZE, page -> {
            isLoading = false;
            // Discard the page if new deadlines have filled the buffer meanwhile, and so moved loadedUpTo back.
            if (page != null && after.equals(loadedUpTo)) {
                append(page);
                callback.run();
            }
        });
    }

    private void append(List<Deadline> page) {
        loadedUpTo = page.size() < PAGE_SIZE ? END : page.getLast();
        page.forEach(this::add);
    }
}
