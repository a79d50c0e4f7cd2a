package io.murmur.antientropy;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.WireBytes;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the number and the hash sum of the live keys in each slot, for recently counted caches (decision 0060).
 * A slot is scanned when it is first counted, and again after an expiry or a change whose previous cell is unknown.
 * Confined to the shard's thread.
 */
final class LiveKeyCounts implements CellObserver {

    /** The counts of one cache take about 1 MiB per node. */
    static final int MAX_CACHES = 8;

    /** Limits the scans of one request, so that it meets its deadline. Completed slots need no further scan. */
    static final long MAX_SCANNED_BYTES = 32 << 20;

    /** Each step of a scan seeks in every SSTable. Counting does little for each entry, so it takes larger steps. */
    static final int STEP_SCALE = 8;

    private final CacheScan scan;

    /** The counts by cache and slot, least recently counted cache first. */
    private final LinkedHashMap<String, @Nullable SlotCount[]> byCache = new LinkedHashMap<>();

    LiveKeyCounts(CacheScan scan) {
        this.scan = scan;
    }

    @Override
    public void changed(Key key, @Nullable CellView previous, Cell current) {
        @Nullable SlotCount[] slots = byCache.get(key.cache());
        SlotCount count = slots == null ? null : slots[key.slot()];
        if (count == null || !key.isEntry()) {
            return;
        }
        if (count.isComplete) {
            count.replace(key, previous == null ? null : previous.toCell(), current);
        } else {
            // The running scan may or may not see this change.
            invalidate(key);
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        invalidate(key);
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        byCache.values().forEach(slots -> Arrays.fill(slots, firstSlot, lastSlot + 1, null));
    }

    private void invalidate(Key key) {
        @Nullable SlotCount[] slots = byCache.get(key.cache());
        if (slots != null) {
            slots[key.slot()] = null;
        }
    }

    /**
     * Counts keys. The result includes every write applied before the call, and may omit concurrent writes.
     *
     * @param partitions the requested partitions of this shard
     * @param isActive polled during scans; returns false to cancel
     * @param callback called once, possibly synchronously, with the keys of each partition that the reply covers
     */
    void count(
            Ring ring,
            SyncRequest.CountKeys request,
            List<Integer> partitions,
            BooleanSupplier isActive,
            BiConsumer<SteppedScan.Result, List<Optional<KeySetDigest>>> callback) {
        new Query(ring, request, partitions).start(isActive, callback);
    }

    private @Nullable SlotCount[] slotsOf(String cache) {
        @Nullable SlotCount[] slots = byCache.get(cache);
        if (slots == null) {
            slots = new SlotCount[Slots.COUNT];
        }
        byCache.putLast(cache, slots);
        if (byCache.size() > MAX_CACHES) {
            byCache.pollFirstEntry();
        }
        return slots;
    }

    /** Sums the counts of each partition, and scans the slots without a valid count. */
    private final class Query {
        private final Ring ring;
        private final SyncRequest.CountKeys request;
        private final List<Integer> partitions;
        private final Sum[] byPartition;
        /** The counts of the slots to scan, in ascending order. */
        private final Map<Integer, SlotCount> scanned = new LinkedHashMap<>();

        private long scannedBytes;

        Query(Ring ring, SyncRequest.CountKeys request, List<Integer> partitions) {
            this.ring = ring;
            this.request = request;
            this.partitions = partitions;
            this.byPartition = new Sum[ring.partitions()];
        }

        void start(BooleanSupplier isActive, BiConsumer<SteppedScan.Result, List<Optional<KeySetDigest>>> callback) {
            SlotSet toScan = addValidCounts();
            if (toScan.isEmpty()) {
                callback.accept(new SteppedScan.Result.Completed(), digestsBefore(Slots.COUNT));
                return;
            }
            scan.run(ring, request.cache(), KeyKind.ENTRY, toScan, null, isActive, this::visit, (result, endSlot) -> {
                scanned.forEach((slot, count) -> {
                    if (slot < endSlot) {
                        count.isComplete = true;
                        byPartition[ring.partitionOf(slot)].add(count);
                    }
                });
                List<Optional<KeySetDigest>> digests = digestsBefore(endSlot);
                if (result instanceof SteppedScan.Result.Stopped) {
                    digests.add(Optional.empty());
                }
                callback.accept(result, digests);
            });
        }

        /** Adds up the valid counts, replaces the others with new ones, and returns the slots of those. */
        private SlotSet addValidCounts() {
            @Nullable SlotCount[] slots = slotsOf(request.cache());
            BitSet toScan = new BitSet();
            for (int partition : partitions) {
                byPartition[partition] = new Sum();
                int last = Math.min(request.lastSlot(), ring.lastSlot(partition));
                for (int slot = Math.max(request.firstSlot(), ring.firstSlot(partition)); slot <= last; slot++) {
                    SlotCount count = slots[slot];
                    if (count != null && count.isValidAt(request.wallMillis())) {
                        byPartition[partition].add(count);
                    } else {
                        slots[slot] = new SlotCount();
                        scanned.put(slot, slots[slot]);
                        toScan.set(slot);
                    }
                }
            }
            return SlotSet.of(toScan);
        }

        private boolean visit(KeyedCell entry) {
            if (entry.key().isEntry()) {
                Objects.requireNonNull(scanned.get(entry.key().slot())).addScanned(entry, request.wallMillis());
            }
            scannedBytes += WireBytes.of(entry);
            return scannedBytes <= MAX_SCANNED_BYTES;
        }

        private List<Optional<KeySetDigest>> digestsBefore(int endSlot) {
            return partitions.stream()
                    .takeWhile(partition -> ring.lastSlot(partition) < endSlot)
                    .map(partition -> byPartition[partition].digest())
                    .collect(Collectors.toCollection(ArrayList::new));
        }
    }

    /** The sum of the counts of a partition's slots. */
    private static final class Sum {
        private long keys;
        private long sum;
        private boolean needsRead;

        void add(SlotCount count) {
            keys += count.keys;
            sum += count.sum;
            needsRead |= count.keysToRead > 0;
        }

        Optional<KeySetDigest> digest() {
            return needsRead ? Optional.empty() : Optional.of(new KeySetDigest(keys, sum));
        }
    }

    /** Counts the keys of one cache and slot whose values expire after {@code lastExpiryMillis}. */
    private static final class SlotCount {
        private int keys;
        /** The number of counted keys that are locked or have tags. */
        private int keysToRead;

        private long sum;
        /** The latest expiry time among the values that had expired at the time of the scan. */
        private long lastExpiryMillis;
        /** A lower bound on the expiry times of the counted values. */
        private long nextExpiryMillis = Cell.NEVER;

        private boolean isComplete;

        boolean isValidAt(long wallMillis) {
            return isComplete && lastExpiryMillis <= wallMillis && wallMillis < nextExpiryMillis;
        }

        void addScanned(KeyedCell entry, long wallMillis) {
            long expiry = expiryOf(entry.cell());
            if (expiry <= wallMillis) {
                lastExpiryMillis = Math.max(lastExpiryMillis, expiry);
            } else {
                replace(entry.key(), null, entry.cell());
            }
        }

        void replace(Key key, @Nullable Cell previous, Cell current) {
            int delta = 0;
            if (expiryOf(previous) > lastExpiryMillis) {
                delta--;
                keysToRead -= TypedValue.dependsOnOtherKeys(previous) ? 1 : 0;
            }
            if (expiryOf(current) > lastExpiryMillis) {
                delta++;
                keysToRead += TypedValue.dependsOnOtherKeys(current) ? 1 : 0;
                nextExpiryMillis = Math.min(nextExpiryMillis, expiryOf(current));
            }
            if (delta != 0) {
                keys += delta;
                sum += delta * KeyHash.of(key);
            }
        }

        private static long expiryOf(@Nullable Cell cell) {
            return cell == null ? 0 : cell.originalExpiry();
        }
    }
}
