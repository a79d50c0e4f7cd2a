package io.murmur.quorum.write;

import io.murmur.model.Consistency;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.replica.OperationIds;
import io.murmur.spi.Requester;
import org.jspecify.annotations.Nullable;

/**
 * The parameters that all keys of a write request share. Both times are on the monotonic clock.
 *
 * @param sinceNanos the arrival time
 * @param level null for the write level of the cache
 * @param origin the identity of the write if its client may retry it, otherwise null
 * @param atomicOrigin the identity to use instead of {@code origin} for the keys that are written through Paxos; see
 *     {@link OperationIds#ofWrite}
 */
public record WriteOptions(
        long sinceNanos,
        long deadlineNanos,
        Requester requester,
        @Nullable Consistency level,
        boolean isSloppy,
        @Nullable IdempotencyKey origin,
        @Nullable IdempotencyKey atomicOrigin) {

    public WriteOptions(
            long sinceNanos,
            long deadlineNanos,
            Requester requester,
            @Nullable Consistency level,
            boolean isSloppy,
            @Nullable IdempotencyKey origin) {
        this(
                sinceNanos,
                deadlineNanos,
                requester,
                level,
                isSloppy,
                origin,
                origin == null ? null : OperationIds.ofWrite(origin));
    }
}
