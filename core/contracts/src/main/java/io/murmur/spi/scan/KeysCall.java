package io.murmur.spi.scan;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.spi.timing.WaitRecorder;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a cache's live or changed keys, in key order.
 *
 * @param after the key to resume after, or null to start at the beginning
 * @param limit the maximum page size, counting deleted and expired keys; at most
 *     {@link io.murmur.peer.SyncRequest#MAX_HEADS}
 * @param level the consistency level, or null for the cache's read level
 * @param deadlineNanos the deadline, on the monotonic clock
 * @param changedSinceMillis lists the keys changed since this time, or live keys if 0; see
 *     {@link io.murmur.protocol.ClientRequest.GetKeys}
 * @param pattern the {@link io.murmur.model.Glob} that live keys must match, or null for all keys; ignored for changed
 *     keys
 * @param kind the kind of the keys; see {@link io.murmur.peer.SyncRequest.Heads}
 * @param cutoff 0, or the timestamp of a planned eviction by age; see {@link #ofPinned}
 * @param skipsPlaceholders whether to omit the live keys that hold a {@linkplain io.murmur.model.TypedValue#isPlaceholder
 *     placeholder}
 */
public record KeysCall(
        String cache,
        SlotSet slots,
        @Nullable Key after,
        int limit,
        @Nullable Consistency level,
        long deadlineNanos,
        long changedSinceMillis,
        byte @Nullable [] pattern,
        KeyKind kind,
        long cutoff,
        WaitRecorder waits,
        boolean skipsPlaceholders) {

    /** Creates a request for the keys of live entries. */
    public KeysCall(
            String cache,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            @Nullable Consistency level,
            long deadlineNanos,
            byte @Nullable [] pattern) {
        this(cache, slots, after, limit, level, deadlineNanos, 0, pattern, KeyKind.ENTRY, 0, WaitRecorder.NONE, false);
    }

    /** Returns a copy that omits placeholders. */
    public KeysCall withoutPlaceholders() {
        return new KeysCall(
                cache,
                slots,
                after,
                limit,
                level,
                deadlineNanos,
                changedSinceMillis,
                pattern,
                kind,
                cutoff,
                waits,
                true);
    }

    /**
     * Creates a request for the keys of {@linkplain io.murmur.spi.atomic.PinnedCells pinned} cells.
     * Afterwards, no pinned cell up to the timestamp {@code cutoff} can be acknowledged in the listed slots.
     */
    public static KeysCall ofPinned(
            String cache, SlotSet slots, @Nullable Key after, int limit, long deadlineNanos, long cutoff) {
        return new KeysCall(
                cache,
                slots,
                after,
                limit,
                Consistency.QUORUM,
                deadlineNanos,
                0,
                null,
                KeyKind.ENTRY,
                cutoff,
                WaitRecorder.NONE,
                false);
    }
}
