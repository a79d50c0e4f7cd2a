package io.murmur.cluster.message;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Message by which a node whose clients keep values, or follow a cache, learns from the owners that those have changed. */
public sealed interface TrackingMessage extends PeerMessage {

    /**
     * Asks an owner to report each change to a key of these caches, for some seconds from now on.
     *
     * @param id of what the sender tracks: another one when that has changed
     * @param caches their names, at most {@link #MAX_CACHES}
     * @param isForFollowers whether it is to report as well what it holds of each key, and which values have expired
     * @param question number of this message among its sender's, from 1
     */
    record Track(long id, List<String> caches, boolean isForFollowers, long question) implements TrackingMessage {}

    /** In one {@link Track}. */
    int MAX_CACHES = 1 << 12;

    /**
     * Reports what has changed in one shard of an owner. It answers a {@link Track} as well, also when there is nothing to report.
     *
     * @param id of the {@link Track} by which it goes
     * @param stream of reports to which it belongs: what was changed between two of them nobody has reported
     * @param shard which of them it is, from 0
     * @param shards how many the owner has
     * @param number of this report in its stream, from 0: when one is missing, it was lost
     * @param changes at most {@link #MAX_CHANGES}
     * @param expired keys whose values have expired, at most as many; of each key one owner reports it
     */
    record Changes(
            long id,
            long stream,
            int shard,
            int shards,
            long number,
            List<Change> changes,
            List<Key> expired,
            AsOf asOf)
            implements TrackingMessage {

        /** Shared by all reports, which keeps them in order: a report that is overtaken would count as lost. */
        private static final List<Key> ORDERING_KEYS = List.of(Key.of("reports", ""));

        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /** In one {@link Changes}. */
    int MAX_CHANGES = 1 << 10;

    /**
     * Moment at which a report was made: the owner held then what it had last reported to hold of each key.
     *
     * @param question the greatest number of a {@link Track} that had come
     * @param epoch of the owner's ring
     * @param doubted slots in which that may not be so of what was reported until now, as after a clear; at most {@link #MAX_CHANGES}
     */
    record AsOf(long question, long epoch, List<SlotRange> doubted) {}

    /** Slots {@code first..last}. */
    record SlotRange(int first, int last) {}

    /**
     * Key, and the version of a cell that an owner has taken.
     *
     * @param held null unless a follower is told, and a read would be answered with just this cell
     */
    record Change(Key key, Version version, @Nullable Held held) {

        /** One that does not say what is held. */
        public Change(Key key, Version version) {
            this(key, version, null);
        }
    }

    /**
     * Cell that an owner holds.
     *
     * @param checksum as its {@link io.murmur.model.Digest} has it
     * @param cell itself from one of the owners; null from the others
     */
    record Held(int checksum, @Nullable Cell cell) {}
}
