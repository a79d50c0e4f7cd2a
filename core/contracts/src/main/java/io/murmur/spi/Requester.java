package io.murmur.spi;

import io.murmur.model.Key;
import io.murmur.spi.timing.WaitRecorder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Represents the client of a request: reports whether it still waits for the reply, and records the request's waits. A
 * change without an idempotency key may start late only while the client waits, because a client that has given up may
 * have written newer data through another node. Thread-safe.
 */
@FunctionalInterface
public interface Requester {

    /**
     * Time within which a client without idempotency keys is assumed not to give up. Redis clients retry after a
     * timeout, at least 2 s by default, and a retry is indistinguishable from a new command.
     */
    long MIN_CLIENT_TIMEOUT_NANOS = 1_500_000_000L;

    /** A client that cannot be observed, or that retries with an idempotency key. */
    Requester UNKNOWN = unknown(WaitRecorder.NONE);

    /** The node itself, for a step that no client can repeat, such as storing a page. */
    Requester INTERNAL = internal(WaitRecorder.NONE);

    /** Returns whether the client is known to be waiting. May make a system call, so call it only for slow requests. */
    boolean isClientWaiting();

    /** Returns whether the request waits for admission while the node is busy, instead of starting or failing at once. */
    default boolean mayBeQueued() {
        return true;
    }

    /** Returns the recorder of the request's waits. */
    default WaitRecorder waits() {
        return WaitRecorder.NONE;
    }

    /**
     * Returns the publisher for the run that has just written a key, or null if that run causes no messages. A
     * transaction passes any one of its written keys.
     */
    default @Nullable Publisher publisher(Key key) {
        return null;
    }

    /** Returns this requester with another implementation of {@link #publisher}. */
    default Requester withPublishers(Function<Key, @Nullable Publisher> publishers) {
        return of(this, mayBeQueued(), waits(), publishers);
    }

    /** Like {@link #UNKNOWN}, for a request whose waits are recorded. */
    static Requester unknown(WaitRecorder waits) {
        return of(() -> false, false, waits, key -> null);
    }

    /** Like {@link #INTERNAL}, for a step of a request whose waits are recorded. */
    static Requester internal(WaitRecorder waits) {
        return of(() -> true, false, waits, key -> null);
    }

    private static Requester of(
            Requester client, boolean mayBeQueued, WaitRecorder waits, Function<Key, @Nullable Publisher> publishers) {
        return new Requester() {
            @Override
            public boolean isClientWaiting() {
                return client.isClientWaiting();
            }

            @Override
            public boolean mayBeQueued() {
                return mayBeQueued;
            }

            @Override
            public WaitRecorder waits() {
                return waits;
            }

            @Override
            public @Nullable Publisher publisher(Key key) {
                return publishers.apply(key);
            }
        };
    }
}
