package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state retained after an atomic operation so that the next one on the same key can skip the prepare phase.
 *
 * @param cell the cell that a majority holds
 * @param next the ballot that the same majority has promised, or null if no follow-up was expected
 * @param epoch the partition's epoch at that time
 * @param level the level that this majority meets
 * @param isBusy false if the ballot was only prepared because the first operation in a while announced a follow-up, as
 *     the acquisition of a lock does. The follow-up then prepares no further ballot
 */
record PreparedBallot(Cell cell, @Nullable Version next, long epoch, Consistency level, boolean isBusy) {

    /** Maximum age at which a prepared ballot is still tried. */
    static final long MAX_AGE_MILLIS = 10_000;

    /** A bounded cache of prepared ballots by key. Evicts the oldest entry. */
    static final class Registry {

        static final int MAX_KEYS = 1 << 10;

        private final Map<Key, PreparedBallot> preparedBallots = new LinkedHashMap<>();
        private final long maxBytes;
        private long bytes;

        Registry(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        /**
         * Removes and returns a key's entry, or null if it has none for this epoch and level. A ballot is valid for one
         * proposal only.
         */
        @Nullable
        PreparedBallot take(Key key, long epoch, Consistency level) {
            PreparedBallot prepared = remove(key);
            return prepared == null || prepared.epoch != epoch || !prepared.level.equals(level) ? null : prepared;
        }

        /** Discards the entry of an overwritten key, or all entries that a {@link RangeTombstone} covers. */
        void drop(Key key) {
            if (preparedBallots.isEmpty()) {
                return;
            }
            if (RangeTombstone.isKey(key)) {
                String cache = RangeTombstone.cacheOf(key.cache());
                int lastSlot = RangeTombstone.lastSlot(key);
                List.copyOf(preparedBallots.keySet()).stream()
                        .filter(candidate -> candidate.cache().equals(cache)
                                && candidate.slot() >= key.slot()
                                && candidate.slot() <= lastSlot)
                        .forEach(this::remove);
            } else {
                remove(key);
            }
        }

        /**
         * Saves the unused ballot of a read-only operation, so that the key's next operation can skip the prepare
         * phase. {@code held} must be settled on the majority that promised the ballot; if it is null, nothing is
         * saved.
         */
        void putUnused(Key key, @Nullable Cell held, Version ballot, long epoch, Consistency level) {
            if (held != null) {
                put(key, new PreparedBallot(held, ballot, epoch, level, true));
            }
        }

        void put(Key key, PreparedBallot prepared) {
            remove(key);
            preparedBallots.put(key, prepared);
            bytes += key.bytes().length + prepared.cell.weightBytes();
            while (preparedBallots.size() > MAX_KEYS || bytes > maxBytes) {
                remove(preparedBallots.keySet().iterator().next());
            }
        }

        private @Nullable PreparedBallot remove(Key key) {
            PreparedBallot prepared = preparedBallots.isEmpty() ? null : preparedBallots.remove(key);
            bytes -= prepared == null ? 0 : key.bytes().length + prepared.cell.weightBytes();
            return prepared;
        }
    }
}
