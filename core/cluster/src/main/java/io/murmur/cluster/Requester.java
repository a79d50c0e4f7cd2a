package io.murmur.cluster;

/**
 * Reports whether the client of a request still waits for the reply. A change without an idempotency key may start late
 * only then, because a client that has given up may have written newer data through another node. Thread-safe.
 */
@FunctionalInterface
public interface Requester {

    /**
     * Time within which a client without idempotency keys is assumed not to give up. Redis clients retry after a
     * timeout, at least 2 s by default, and a retry is indistinguishable from a new command.
     */
    long MIN_CLIENT_TIMEOUT_NANOS = 1_500_000_000L;

    /** A client that cannot be observed, or that retries with an idempotency key. */
    Requester UNKNOWN = () -> false;

    /** The node itself, for a step that no client can repeat, such as storing a page. */
    Requester INTERNAL = () -> true;

    /** Returns whether the client is known to be waiting. May make a system call, so call it only for slow requests. */
    boolean isClientWaiting();
}
