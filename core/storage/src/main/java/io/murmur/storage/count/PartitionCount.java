package io.murmur.storage.count;

import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The count of one cache's keys in one partition. While it is being scanned, it covers the keys up to the cursor.
 * Confined to the shard's thread.
 */
final class PartitionCount {

    private static final int MIN_OVERWRITES = 16;
    /** With more overwrites between two counts, their lookups would cost almost as much as another scan. */
    private static final int KEYS_PER_OVERWRITE = 32;

    private final KeyTally tally;
    /** The last scanned key, or null if the scan is complete. */
    private @Nullable Key cursor;

    private List<Overwrite> overwrites = List.of();
    private int overwritesSinceUse;
    private int runningLookups;
    private boolean hasTags;
    private boolean isDiscarded;

    PartitionCount(long sinceMillis) {
        this.tally = new KeyTally(sinceMillis);
    }

    KeyTally tally() {
        return tally;
    }

    @Nullable
    Key cursor() {
        return cursor;
    }

    /** Records the end of a page of the scan, which is null after the last one. */
    void scannedUpTo(@Nullable Key last) {
        cursor = last;
        markUsed();
    }

    /** Returns whether a write of the key must be applied, because the scan will not see it. */
    boolean hasScanned(Key key) {
        return cursor == null || key.compareTo(cursor) <= 0;
    }

    /** Notes a value that has tags. Only a read shows whether its key exists. */
    void checkForTags(CellView cell, long wallMillis) {
        hasTags |= cell.valueKind() == TypedValue.Kind.TAG_ENVELOPE && cell.originalExpiry() > wallMillis;
    }

    boolean hasTags() {
        return hasTags;
    }

    /** Queues a write, or discards this count if a scan is cheaper than the lookups. */
    void add(Overwrite overwrite) {
        if (++overwritesSinceUse > MIN_OVERWRITES + tally.keys() / KEYS_PER_OVERWRITE) {
            discard();
            return;
        }
        overwrites = overwrites.isEmpty() ? new ArrayList<>() : overwrites;
        overwrites.add(overwrite);
    }

    /** Records that a client has asked for this count. */
    void markUsed() {
        overwritesSinceUse = 0;
    }

    int queuedOverwrites() {
        return overwrites.size();
    }

    /** Removes the queued writes. The tally is incomplete until {@link #finishLookups}. */
    List<Overwrite> startLookups() {
        List<Overwrite> started = overwrites;
        overwrites = List.of();
        runningLookups++;
        return started;
    }

    void finishLookups() {
        runningLookups--;
    }

    boolean hasRunningLookups() {
        return runningLookups > 0;
    }

    void discard() {
        isDiscarded = true;
        overwrites = List.of();
    }

    boolean isDiscarded() {
        return isDiscarded;
    }

    /** Returns whether this count can be used, or its scan continued, at a time. */
    boolean isValidAt(long wallMillis) {
        return !isDiscarded && tally.isValidAt(wallMillis);
    }
}
