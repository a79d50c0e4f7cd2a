package io.murmur.spi.atomic;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.spi.Requester;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to apply a function atomically across the cluster. Its outcome is a {@link CasOutcome}.
 *
 * @param <R> the result type of the function
 */
public sealed interface AtomicRequest<R> {

    /** Returns the level that determines which majorities take part: SERIAL, LOCAL_SERIAL or an equivalent. */
    Consistency level();

    /** Returns the arrival time, on the monotonic clock. */
    long sinceNanos();

    /** Returns the deadline, on the monotonic clock. */
    long deadlineNanos();

    /** Returns the client, on which it depends whether the request may start late. */
    Requester requester();

    /**
     * An operation on one key, which needs only Paxos.
     *
     * @param origin the identity of the operation if its client may retry it, otherwise null
     */
    record OneKey<R>(
            Key key,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            @Nullable IdempotencyKey origin,
            Requester requester,
            UpdateFunction<R> function)
            implements AtomicRequest<R> {

        /** Creates a request for an {@linkplain Requester#UNKNOWN unknown} client. */
        public OneKey(
                Key key,
                Consistency level,
                long sinceNanos,
                long deadlineNanos,
                @Nullable IdempotencyKey origin,
                UpdateFunction<R> function) {
            this(key, level, sinceNanos, deadlineNanos, origin, Requester.UNKNOWN, function);
        }
    }

    /**
     * A transaction on any keys of any caches.
     *
     * @param keys the keys to lock before the function runs, in any order; may contain duplicates, and may be
     *     empty at a serial level
     */
    record Transaction<R>(
            List<Key> keys,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            Requester requester,
            TransactionFunction<R> function)
            implements AtomicRequest<R> {}
}
