package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Ring;
import io.murmur.spi.CellObserver;
import io.murmur.spi.RepairWatermarks;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Keeps a shard's {@link RepairWatermarks} below all cells that some replica may lack
 * (docs/design/storage.md#incremental-repair). A complete repair round raises a partition's watermark to the start of
 * the round. A cell that arrives with an older version, such as a hint, lowers it again. Confined to the shard's
 * thread.
 */
final class UnrepairedCells implements CellObserver {
    /** Keeps the writes that are in flight at the start of a round from lowering the watermark. */
    static final long MARGIN_MILLIS = 1_000;

    private final RepairWatermarks watermarks;

    /** The latest round of each partition, by its first slot. */
    private final NavigableMap<Integer, Round> rounds = new TreeMap<>();

    /** An upper bound of all present and planned watermarks. Most writes need only this check. */
    private long highestMillis;

    private static final class Round {
        private final int lastSlot;
        private final long startMillis;

        /** The watermark after the round, which is below all cells that have arrived since its start. */
        private long watermark;

        Round(int lastSlot, long startMillis) {
            this.lastSlot = lastSlot;
            this.startMillis = startMillis;
            this.watermark = startMillis - MARGIN_MILLIS;
        }
    }

    UnrepairedCells(RepairWatermarks watermarks) {
        this.watermarks = watermarks;
        this.highestMillis = watermarks.highest();
    }

    /** Returns the time from which a partition's cells must be compared, in milliseconds since the Unix epoch. */
    long watermark(Ring ring, int partition) {
        long lowest = Long.MAX_VALUE;
        for (int slot = ring.firstSlot(partition); slot <= ring.lastSlot(partition); slot++) {
            lowest = Math.min(lowest, watermarks.of(slot));
        }
        return lowest;
    }

    /**
     * Records that a round is about to read a partition. Of concurrent rounds, only the later one raises the watermark.
     *
     * @param startMillis the start by the leader's clock, which also identifies the round
     */
    void onRoundStarted(Ring ring, int partition, long startMillis) {
        Round latest = rounds.get(ring.firstSlot(partition));
        if (latest == null || latest.startMillis < startMillis) {
            rounds.put(ring.firstSlot(partition), new Round(ring.lastSlot(partition), startMillis));
            highestMillis = Math.max(highestMillis, startMillis - MARGIN_MILLIS);
        }
    }

    /** Records that all replicas have the cells that this one had at the start of a round, and that these are durable. */
    void onRoundCompleted(Ring ring, int partition, long startMillis) {
        Round latest = rounds.get(ring.firstSlot(partition));
        if (latest != null && latest.startMillis == startMillis) {
            watermarks.raise(ring.firstSlot(partition), latest.lastSlot, latest.watermark);
        }
    }

    /** Makes the next round compare all cells of a partition, because earlier rounds may have excluded some caches. */
    void reset(Ring ring, int partition) {
        IntStream.rangeClosed(ring.firstSlot(partition), ring.lastSlot(partition))
                .forEach(slot -> watermarks.lower(slot, 0));
        lost(ring.firstSlot(partition), ring.lastSlot(partition));
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        // The range tombstones of evictions have old versions, so every round compares all range tombstones.
        long millis = written.version().wallMillis();
        if (millis < highestMillis && !RangeTombstone.isKey(key)) {
            watermarks.lower(key.slot(), millis);
            Map.Entry<Integer, Round> round = rounds.floorEntry(key.slot());
            if (round != null && key.slot() <= round.getValue().lastSlot) {
                round.getValue().watermark = Math.min(round.getValue().watermark, millis);
            }
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {}

    @Override
    public void lost(int firstSlot, int lastSlot) {
        rounds.headMap(lastSlot, true).values().stream()
                .filter(round -> round.lastSlot >= firstSlot)
                .forEach(round -> round.watermark = 0);
    }
}
