package io.murmur.datatypes.page;

import io.murmur.cluster.Storage;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds the flat hashes and sets that have expired elements, and deletes those elements. It remembers only the first
 * expiry of each partition, and scans the partition a grace period later, so that writes clean busy keys first.
 * Confined to the shard's thread.
 *
 * <p>It also scans each partition daily, and resolves abandoned intents, which would keep an unused key from expiring.
 */
final class FlatExpiryScan {
    private static final int SCAN_LIMIT = 64;
    private static final int BYTES_PER_TICK = 512 << 10;

    /** The share of {@link #BYTES_PER_TICK} that a scan request or a deletion uses, in addition to the bytes read. */
    private static final int REQUEST_BYTES = 2 << 10;

    private static final long RESCAN_MILLIS = Duration.ofDays(1).toMillis();

    private final Storage storage;
    private final ExpiredElements expired;
    private final PageStore store;

    /** The first expiry in each partition of this shard that no scan has handled yet, or its daily scan if earlier. */
    private final Map<Integer, Long> firstExpiries = new TreeMap<>();

    /** Where the scan in progress continues, or null. */
    private @Nullable Position position;

    private long budgetBytes;
    private boolean isRunning;

    private record Position(int partition, @Nullable Key after) {}

    FlatExpiryScan(Storage storage, ExpiredElements expired) {
        this.storage = storage;
        this.expired = expired;
        this.store = expired.store();
    }

    /** Returns when an element of a flat hash or set first expires before its cell, or {@link Cell#NEVER}. */
    static long firstExpiry(Key key, Cell cell) {
        if (!(cell instanceof Cell.Live live) || !key.isEntry()) {
            return Cell.NEVER;
        }
        long first = ExpiringElements.firstFlatExpiry(live);
        return first < live.expiresAtMillis() ? first : Cell.NEVER;
    }

    /** Takes over a partition, whose content is unknown. */
    void add(int partition) {
        firstExpiries.put(partition, 0L);
    }

    void remove(int partition) {
        firstExpiries.remove(partition);
    }

    /** Records that an element expires at a time. Ignores partitions that have not been added. */
    void schedule(int partition, long expiresAtMillis) {
        firstExpiries.computeIfPresent(partition, (ignored, first) -> Math.min(first, expiresAtMillis));
    }

    /** Continues scanning, within the limit for one tick. */
    void tick(Ring ring) {
        budgetBytes = Math.min(0, budgetBytes) + BYTES_PER_TICK;
        resume(ring);
    }

    private void resume(Ring ring) {
        if (isRunning || budgetBytes <= 0) {
            return;
        }
        Position from = position != null && firstExpiries.containsKey(position.partition()) ? position : nextDue();
        position = null;
        if (from == null) {
            return;
        }
        isRunning = true;
        budgetBytes -= REQUEST_BYTES;
        int first = ring.firstSlot(from.partition());
        storage.scan(first, first + ring.slotsPerPartition() - 1, from.after(), SCAN_LIMIT, outcome -> {
            if (outcome instanceof Storage.ScanOutcome.CellPage page) {
                onPage(ring, from.partition(), page);
            } else {
                retryLater(from.partition());
            }
        });
    }

    /** Returns the start of the partition that has been due for longest, or null. */
    private @Nullable Position nextDue() {
        long cutoffMillis =
                store.clock().wallMillis() - store.settings().grace().toMillis();
        Integer partition = firstExpiries.entrySet().stream()
                .filter(entry -> entry.getValue() <= cutoffMillis)
                .min(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(null);
        if (partition == null) {
            return null;
        }
        firstExpiries.put(partition, cutoffMillis + RESCAN_MILLIS);
        return new Position(partition, null);
    }

    private void onPage(Ring ring, int partition, Storage.ScanOutcome.CellPage page) {
        long nowMillis = store.clock().wallMillis();
        List<CompletableFuture<Void>> deletions = new ArrayList<>();
        for (Storage.KeyedCell entry : page.entries()) {
            Key key = entry.key();
            budgetBytes -= key.bytes().length + entry.cell().weightBytes();
            // The deletion is an atomic operation, so it first resolves an intent.
            boolean isIntent = isAbandonedIntent(entry.cell(), nowMillis);
            long expiry = isIntent ? nowMillis : firstExpiry(key, entry.cell());
            if (expiry > nowMillis) {
                schedule(partition, expiry);
            } else if (Cell.visible(entry.cell(), nowMillis) != null
                    && expired.caches().get(key.cache()) != null) {
                budgetBytes -= REQUEST_BYTES;
                CompletableFuture<Void> deletion = expired.delete(key);
                // An intent that cannot be resolved now is left to the daily scan.
                deletions.add(isIntent ? deletion.exceptionally(failure -> null) : deletion);
            }
        }
        Key last = page.continueAfter();
        if (last != null) {
            // Unlike pages, completion records can hold intents.
            Key after = last.kind() == KeyKind.DECISION ? last : RangeTombstone.skipSystemCache(last);
            position = new Position(partition, after);
        }
        PageRequests.inBackground(store, expired.loop())
                .whenDone(
                        CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new)),
                        done -> {
                            isRunning = false;
                            resume(ring);
                        },
                        failure -> retryLater(partition));
    }

    private boolean isAbandonedIntent(Cell cell, long nowMillis) {
        return cell instanceof Cell.Live live
                && live.kind() == TypedValue.Kind.LOCK
                && nowMillis - live.version().wallMillis()
                        > store.settings().grace().toMillis();
    }

    /** Repeats the scan of a partition after a grace period, and pauses until the next tick. */
    private void retryLater(int partition) {
        schedule(partition, store.clock().wallMillis());
        isRunning = false;
    }
}
