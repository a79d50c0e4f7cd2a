package io.murmur.protocol;

import java.util.List;
import java.util.Locale;

/** The reason why a request failed. A failed write may still have been applied; see {@link #effect()}. */
public sealed interface Failure {

    /** States whether a failed write may have been applied. A failed read never has an effect. */
    enum Effect {
        /** The write was not applied and will never become visible. */
        NONE,
        /** Some replicas may have applied the write or may still do so. A later read may or may not see it. */
        UNKNOWN
    }

    Effect effect();

    /** Returns a one-line description of the failure and its remedy. */
    String message();

    /** The {@linkplain #name() names} of all failure types. */
    List<String> NAMES = List.of(
            "unavailable",
            "timeout",
            "overloaded",
            "clock-drift",
            "stale-ring",
            "storage-failed",
            "bad-request",
            "forbidden",
            "cache-full");

    /** Returns the stable name of the failure type, such as {@code unavailable} or {@code timeout}. */
    default String name() {
        if (this instanceof Unavailable) {
            return "unavailable";
        }
        if (this instanceof Timeout) {
            return "timeout";
        }
        if (this instanceof Overloaded) {
            return "overloaded";
        }
        if (this instanceof ClockDrift) {
            return "clock-drift";
        }
        if (this instanceof StaleRing) {
            return "stale-ring";
        }
        if (this instanceof StorageFailed) {
            return "storage-failed";
        }
        if (this instanceof BadRequest) {
            return "bad-request";
        }
        if (this instanceof Forbidden) {
            return "forbidden";
        }
        if (this instanceof CacheFull) {
            return "cache-full";
        }
        throw new IllegalStateException("unknown failure type: " + this);
    }

    /** The request was not sent, because fewer replicas are alive than the consistency level requires. */
    record Unavailable(int alive, int required) implements Failure {
        @Override
        public Effect effect() {
            return Effect.NONE;
        }

        @Override
        public String message() {
            return messageForMajority() + ", or use a lower level for plain reads and writes; atomic operations need a"
                    + " majority of all replicas, or of one region's at LOCAL_SERIAL";
        }

        /** Returns the message for a request that needs a majority, so that no lower level would help. */
        public String messageForMajority() {
            return "unavailable: the consistency level needs " + required + " replicas and only " + alive
                    + " are alive; restore the nodes that are down";
        }
    }

    /** Too few replicas responded before the deadline. */
    record Timeout(int acknowledged, int required, Effect effect) implements Failure {
        @Override
        public String message() {
            if (acknowledged >= required && effect == Effect.UNKNOWN) {
                return "timeout: the replicas answered, but could not determine whether"
                        + " the operation took effect; read the key before you retry";
            }
            return "timeout: " + acknowledged + " of " + required + " replicas responded before the deadline"
                    + (effect == Effect.UNKNOWN ? "; the write may still take effect" : "");
        }
    }

    /** The request was rejected without being executed, because too much work is queued. */
    record Overloaded(String where) implements Failure {
        @Override
        public Effect effect() {
            return Effect.NONE;
        }

        @Override
        public String message() {
            return "overloaded: " + where + "; retry with backoff";
        }
    }

    /** The coordinator's clock disagrees with its peers, or too many replicas rejected a version as too far ahead. */
    record ClockDrift(long millisTooFarAhead, Effect effect) implements Failure {
        @Override
        public String message() {
            return String.format(
                    Locale.ROOT,
                    "clock drift: a clock is %d ms beyond the allowed drift; synchronise the nodes' clocks (NTP)",
                    millisTooFarAhead);
        }
    }

    /** The request was routed with a ring that differs from the replicas' ring. Fetch the ring and retry. */
    record StaleRing(long epoch, Effect effect) implements Failure {
        @Override
        public String message() {
            return "stale ring: the request was routed with a different epoch than the replicas use (" + epoch
                    + "); fetch the ring and retry";
        }
    }

    /** Storage errors, such as a full disk or a damaged file, left too few replicas to meet the consistency level. */
    record StorageFailed(String detail, Effect effect) implements Failure {
        @Override
        public String message() {
            return "storage failed: " + detail;
        }
    }

    /**
     * The request is invalid, for example because of an unknown cache, an oversized key or value, or an unsupported
     * level.
     */
    record BadRequest(String detail) implements Failure {
        @Override
        public Effect effect() {
            return Effect.NONE;
        }

        @Override
        public String message() {
            return "bad request: " + detail;
        }
    }

    /** The user lacks the required permission in the node's users file. */
    record Forbidden(String detail) implements Failure {
        @Override
        public Effect effect() {
            return Effect.NONE;
        }

        @Override
        public String message() {
            return "forbidden: " + detail;
        }
    }

    /** The cache exceeds its size limit, and its eviction policy cannot free enough space. */
    record CacheFull(String cache) implements Failure {
        @Override
        public Effect effect() {
            return Effect.NONE;
        }

        @Override
        public String message() {
            return "cache '" + cache + "' is full; delete keys, raise max-bytes or max-entries, or set eviction=lfu";
        }
    }
}
