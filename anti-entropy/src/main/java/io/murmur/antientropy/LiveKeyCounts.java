package io.murmur.antientropy;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Cell;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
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

    private final SteppedScan scan;

    /** The counts by cache and slot, least recently counted cache first. */
    private final LinkedHashMap<String, @Nullable SlotCount[]> byCache = new LinkedHashMap<>();

    LiveKeyCounts(SteppedScan scan) {
        this.scan = scan;
    }

    @Override
    public void changed(Key key, @Nullable Cell previous, Cell current) {
        @Nullable SlotCount[] slots = byCache.get(key.cache());
        SlotCount count = slots == null ? null : slots[key.slot()];
        if (count == null || !key.isEntry()) {
            return;
        }
        if (count.isComplete) {
            count.replace(key, previous, current);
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
     * @param isActive polled during scans; returns false to cancel
     * @param callback called once, possibly synchronously, with a null digest if the keys could not be counted
     */
    void count(
            SyncRequest.CountKeys request,
            BooleanSupplier isActive,
            BiConsumer<SteppedScan.Result, @Nullable KeySetDigest> callback) {
        new Query(request, isActive, callback).resume(request.firstSlot());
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

    /** Sums the counts of a slot range, and scans each run of slots without a valid count. */
    private final class Query {
        private final SyncRequest.CountKeys request;
        private final BooleanSupplier isActive;
        private final BiConsumer<SteppedScan.Result, @Nullable KeySetDigest> callback;
        private long keys;
        private long sum;
        private boolean needsRead;
        private long scannedBytes;
        private int lastScannedSlot;

        Query(
                SyncRequest.CountKeys request,
                BooleanSupplier isActive,
                BiConsumer<SteppedScan.Result, @Nullable KeySetDigest> callback) {
            this.request = request;
            this.isActive = isActive;
            this.callback = callback;
        }

        void resume(int from) {
            @Nullable SlotCount[] slots = slotsOf(request.cache());
            for (int slot = from; slot <= request.lastSlot() && !needsRead; slot++) {
                SlotCount count = ifValid(slots[slot]);
                if (count == null) {
                    recount(slots, slot);
                    return;
                }
                add(count);
            }
            callback.accept(new SteppedScan.Result.Completed(), needsRead ? null : new KeySetDigest(keys, sum));
        }

        private @Nullable SlotCount ifValid(@Nullable SlotCount count) {
            return count != null && count.isValidAt(request.wallMillis()) ? count : null;
        }

        private void add(SlotCount count) {
            keys += count.keys;
            sum += count.sum;
            needsRead |= count.keysToRead > 0;
        }

        private void recount(@Nullable SlotCount[] slots, int first) {
            List<SlotCount> counts = new ArrayList<>();
            for (int slot = first; slot <= request.lastSlot() && ifValid(slots[slot]) == null; slot++) {
                counts.add(new SlotCount());
                slots[slot] = counts.getLast();
            }
            int next = first + counts.size();
            lastScannedSlot = first;
            scan.runFor(
                    request.cache(),
                    KeyKind.ENTRY,
                    first,
                    next - 1,
                    null,
                    isActive,
                    entry -> visit(entry, counts.get(entry.key().slot() - first)),
                    end -> {
                        boolean isCompleted = end instanceof SteppedScan.Result.Completed;
                        for (SlotCount count : isCompleted ? counts : counts.subList(0, lastScannedSlot - first)) {
                            count.isComplete = true;
                            add(count);
                        }
                        if (isCompleted) {
                            resume(next);
                        } else {
                            callback.accept(end, null);
                        }
                    });
        }

        private boolean visit(KeyedCell entry, SlotCount count) {
            Key key = entry.key();
            if (key.isEntryOf(request.cache())) {
                count.addScanned(entry, request.wallMillis());
            }
            lastScannedSlot = key.slot();
            scannedBytes += WireBytes.of(entry);
            return scannedBytes <= MAX_SCANNED_BYTES;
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
            return cell instanceof Cell.Live live ? ExpiredStub.originalExpiry(live) : 0;
        }
    }
}
