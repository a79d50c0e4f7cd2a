package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A key that this shard has changed atomically just before, or has looked at.
 *
 * @param cell what a majority holds
 * @param next the ballot that the same majority has promised; null for the first of several changes, after which nobody knows whether
 *     there will be a second
 * @param epoch since when the owners have been as they were then
 * @param isPromisedAhead whether it was promised with the cell; then owners refuse it for an operation with a name that they know. Otherwise it is for those
 *     without one
 */
record PreparedBallot(Cell cell, @Nullable Version next, long epoch, boolean isPromisedAhead) {

    /** For how long the next ballot is worth a try. */
    static final long LONGEST_MILLIS = 10_000;

    /** Larger cells are not kept, nor more than this together. */
    static final int MAX_BYTES = 16 << 20;

    /** The keys changed last. Bounded; the one that has been kept longest makes room. */
    static final class Kept {

        static final int MOST = 1 << 10;

        private final Map<Key, PreparedBallot> leases = new LinkedHashMap<>();
        private long bytes;

        /** Whoever takes it is the one to use it: a ballot is for one proposal. */
        @Nullable
        PreparedBallot take(Key key, long epoch) {
            PreparedBallot lease = remove(key);
            return lease == null || lease.epoch != epoch ? null : lease;
        }

        /** The key has been written otherwise, or, with that of a {@link ClearMark}, all that the mark speaks of. */
        void drop(Key key) {
            if (leases.isEmpty()) {
                return;
            }
            if (ClearMark.isKey(key)) {
                String cache = ClearMark.cacheOf(key.cache());
                int lastSlot = ClearMark.lastSlot(key);
                List.copyOf(leases.keySet()).stream()
                        .filter(one -> one.cache().equals(cache) && one.slot() >= key.slot() && one.slot() <= lastSlot)
                        .forEach(this::remove);
            } else {
                remove(key);
            }
        }

        /** A majority has promised a ballot while it held a cell, settled, and nothing has been proposed with it. */
        void keepUnused(Key key, @Nullable Cell held, Version ballot, long epoch) {
            if (held != null) {
                keep(key, new PreparedBallot(held, ballot, epoch, false));
            }
        }

        void keep(Key key, PreparedBallot lease) {
            remove(key);
            leases.put(key, lease);
            bytes += lease.cell.weightBytes();
            while (leases.size() > MOST || bytes > MAX_BYTES) {
                remove(leases.keySet().iterator().next());
            }
        }

        private @Nullable PreparedBallot remove(Key key) {
            PreparedBallot lease = leases.remove(key);
            bytes -= lease == null ? 0 : lease.cell.weightBytes();
            return lease;
        }
    }
}
