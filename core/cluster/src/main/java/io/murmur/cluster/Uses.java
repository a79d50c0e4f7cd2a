package io.murmur.cluster;

import io.murmur.model.Key;
import java.util.List;
import java.util.function.Consumer;

/**
 * Uses of a shard's values, as far as its memory knows them: how often each was read or written since it came there, up to {@link #MAX_USES}. All on the shard's thread; nothing
 * blocks.
 */
public interface Uses {

    /** More uses of a value are not counted. The paper of S3-FIFO counts 3; 7 have more hits on most of our traces. */
    int MAX_USES = 7;

    /** Of a storage that counts none. */
    Uses NONE = new Uses() {
        @Override
        public void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then) {
            then.accept(List.of());
        }

        @Override
        public Used of(Key key) {
            return Used.never(key);
        }

        @Override
        public void set(Used used) {}
    };

    /**
     * Uses of one value.
     *
     * @param uses 0 to {@link #MAX_USES}
     * @param isPromoted whether the key was wanted before these uses: it was written again, be it over a value or over the trace of one, or was read from a table
     */
    record Used(Key key, int uses, boolean isPromoted) {

        /** Returns the uses of a value that is new, or not in memory. */
        public static Used never(Key key) {
            return new Used(key, 0, false);
        }

        /** Returns whether nobody has wanted the value since it came: such values are the small queue of S3-FIFO. */
        public boolean isOnProbation() {
            return uses == 0 && !isPromoted;
        }
    }

    /**
     * Finds values that have been used.
     *
     * @param upToTimestamp newer ones are left out
     * @param most about as many are enough
     */
    void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then);

    /** Returns the uses of a value; asking is no use. */
    Used of(Key key);

    /** Has a value count as used so often; without effect where it is not in memory. */
    void set(Used used);
}
