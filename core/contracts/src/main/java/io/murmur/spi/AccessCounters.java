package io.murmur.spi;

import io.murmur.model.Key;
import java.util.List;
import java.util.function.Consumer;

/**
 * Counts how often each of a shard's values was read or written since it entered memory, up to {@link #MAX_USES}.
 * Eviction uses these counts. Confined to the shard's thread; never blocks.
 */
public interface AccessCounters {

    /**
     * The value at which a counter saturates. The S3-FIFO paper uses 3, but 7 gives a higher hit rate on most of our
     * traces.
     */
    int MAX_USES = 7;

    /** An implementation that counts nothing. */
    AccessCounters NONE = new AccessCounters() {
        @Override
        public void find(String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback) {
            callback.accept(List.of());
        }

        @Override
        public AccessCount of(Key key) {
            return AccessCount.never(key);
        }

        @Override
        public void set(AccessCount used) {}
    };

    /**
     * The access count of one value.
     *
     * @param uses 0 to {@link #MAX_USES}
     * @param isPromoted whether the key was in demand before counting started: it replaced a value or an eviction
     *     tombstone, or was read from an SSTable
     */
    record AccessCount(Key key, int uses, boolean isPromoted) {

        /** Returns a zero count, for a value that is new or not in memory. */
        public static AccessCount never(Key key) {
            return new AccessCount(key, 0, false);
        }

        /**
         * Returns whether the value has not been accessed since it was inserted. Such values form the small queue of
         * S3-FIFO.
         */
        public boolean isOnProbation() {
            return uses == 0 && !isPromoted;
        }
    }

    /**
     * Finds values that have been accessed.
     *
     * @param upToTimestamp values with a newer version are skipped
     * @param limit the approximate maximum number of results
     */
    void find(String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback);

    /** Returns a value's access count without incrementing it. */
    AccessCount of(Key key);

    /** Sets a value's access count. Does nothing if the value is not in memory. */
    void set(AccessCount used);
}
