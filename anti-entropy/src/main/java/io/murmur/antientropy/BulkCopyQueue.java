package io.murmur.antientropy;

import io.murmur.spi.BulkWrites;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Lets a shard's {@link BulkCopy copies} fetch their pages in turn, so that an SSTable gets a narrow range of slots and
 * needs no compaction. Confined to the shard's thread.
 */
final class BulkCopyQueue {

    /** The source reads a page for one copy while this node stores a page of the other. */
    private static final int MAX_FETCHING = 2;

    /** The time for which the next copy may still join an SSTable. Small SSTables would have to be compacted. */
    private static final Duration FLUSH_DELAY = Duration.ofMillis(250);

    private final BulkWrites writes;
    private final Timers timers;
    private final SequencedSet<BulkCopy> waiting = new LinkedHashSet<>();
    private final List<BulkCopy> fetching = new ArrayList<>();

    private Timers.@Nullable Timer flushTimer;

    BulkCopyQueue(BulkWrites writes, Timers timers) {
        this.writes = writes;
        this.timers = timers;
    }

    /** Lets a copy fetch when it is its turn, possibly before returning. */
    void add(BulkCopy copy) {
        Timers.cancel(flushTimer);
        waiting.add(copy);
        startWaiting();
    }

    /** Ends the turn of a copy, or its wait. Does nothing if it has been removed before. */
    void remove(BulkCopy copy) {
        waiting.remove(copy);
        if (fetching.remove(copy)) {
            startWaiting();
            if (fetching.isEmpty()) {
                Timers.cancel(flushTimer);
                flushTimer = timers.after(FLUSH_DELAY, writes::flush);
            }
        }
    }

    private void startWaiting() {
        while (fetching.size() < MAX_FETCHING && !waiting.isEmpty()) {
            fetching.add(waiting.removeFirst());
            fetching.getLast().fetch();
        }
    }
}
