package io.murmur.protocol;

import static io.murmur.protocol.schema.WireLimits.MAX_DETAIL_BYTES;
import static io.murmur.protocol.schema.WireLimits.MAX_MEMBERS;

import io.murmur.model.NameFormat;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Truncated;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reason why a request failed. A failed write may still have been applied; see {@link #effect()}. */
public sealed interface Failure {

    /** States whether a failed write may have been applied. A failed read has no effect. Sent as its ordinal. */
    enum Effect {
        /** The write was not applied and will never become visible. */
        NONE,
        /** Some replicas may have applied the write or may still do so. A later read may or may not see it. */
        UNKNOWN
    }

    Effect effect();

    /** Returns a one-line description of the failure and its remedy. */
    String message();

    /** The {@linkplain #name() names} of the failure types that applications can see. */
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
        return NameFormat.hyphenated(getClass());
    }

    /** A failure that is reported only if the request has changed nothing. */
    sealed interface WithoutEffect extends Failure {
        @Override
        default Effect effect() {
            return Effect.NONE;
        }
    }

    /** The request was not sent, because fewer replicas are alive than the consistency level requires. */
    @Wire(0)
    record Unavailable(
            @Max(MAX_MEMBERS) int alive, @Max(MAX_MEMBERS) int required) implements WithoutEffect {

        /** The failure of a node that cannot serve the request at any level until its peers respond. */
        public static final Unavailable NODE = new Unavailable(0, 0);

        @Override
        public String message() {
            return message("use a lower level for plain reads and writes; atomic operations need a majority of all"
                    + " replicas, or of one region's at LOCAL_SERIAL");
        }

        /**
         * Returns the message with other advice.
         *
         * @param advice what the client can do instead of restoring nodes, or null if nothing else helps
         */
        public String message(@Nullable String advice) {
            if (equals(NODE)) {
                return "unavailable: this node has just started or is cut off from its peers; try another node";
            }
            return "unavailable: the consistency level needs " + required + " replicas and only " + alive
                    + " are alive; restore the nodes that are down" + (advice == null ? "" : ", or " + advice);
        }
    }

    /**
     * The request did not complete before its deadline.
     *
     * @param acknowledged the number of replicas that had replied
     * @param required the number of replies needed, or 0 if the request was not waiting for the replicas of one key
     * @param cause not part of the wire format, so a receiver derives it from {@code required}
     */
    @Wire(1)
    record Timeout(
            @Max(MAX_MEMBERS) int acknowledged,
            @Max(MAX_MEMBERS) int required,
            @Fixed Effect effect,
            Cause cause) implements Failure {

        /** The step or resource for which a request was waiting at its deadline. */
        public enum Cause {
            /** The replicas of one key. The message adds the counts. */
            REPLICAS("the request needed replies from"),
            START("the node could not start the request in time, because it was busy or paused, or the key had a long"
                    + " queue"),
            MAJORITY("the transaction was waiting for a majority of the replicas of one of its keys"),
            LOCKS("the transaction was waiting for other operations on the same keys"),
            EXECUTION("the transaction was still reading, running or storing its changes"),
            COMMIT("the transaction was waiting for replicas to confirm its commit"),
            PAGES("the request was waiting for pages of a large collection, or for a worker thread"),
            UNSPECIFIED("the coordinator could not complete the request in time");

            private final String text;

            Cause(String text) {
                this.text = text;
            }
        }

        /** Creates a timeout that is described by its reply counts. */
        public Timeout(int acknowledged, int required, Effect effect) {
            this(acknowledged, required, effect, required == 0 ? Cause.UNSPECIFIED : Cause.REPLICAS);
        }

        /** Returns a timeout without reply counts or effect. */
        public static Timeout of(Cause cause) {
            return new Timeout(0, 0, Effect.NONE, cause);
        }

        /** Returns the timeout of a request that was never attempted, and would have needed this number of replies. */
        public static Timeout notStarted(int required) {
            return new Timeout(0, required, Effect.NONE, Cause.START);
        }

        /** Returns this timeout with another effect. */
        public Timeout withEffect(Effect other) {
            return new Timeout(acknowledged, required, other, cause);
        }

        @Override
        public String message() {
            if (cause == Cause.REPLICAS && acknowledged >= required) {
                return effect == Effect.UNKNOWN
                        ? "timeout: the replicas answered, but could not determine whether the operation took effect;"
                                + " read the key before you retry"
                        : "timeout: the replicas answered, but the request needed another round, for example because"
                                + " of competing writes";
            }
            String counts = " " + required + (required == 1 ? " replica" : " replicas") + " and got " + acknowledged;
            return "timeout: " + cause.text + (cause == Cause.REPLICAS ? counts : "")
                    + (effect == Effect.UNKNOWN ? "; the write may still take effect" : "");
        }
    }

    /** The request was rejected without being executed, because too much work is queued. */
    @Wire(2)
    record Overloaded(@Truncated(MAX_DETAIL_BYTES) String where) implements WithoutEffect {

        @Override
        public String message() {
            return "overloaded: " + where + "; retry with backoff";
        }
    }

    /** The coordinator's clock disagrees with its peers, or too many replicas rejected a version as too far ahead. */
    @Wire(3)
    record ClockDrift(long millisTooFarAhead, @Fixed Effect effect) implements Failure {
        @Override
        public String message() {
            return "clock drift: a clock is " + Units.millis(millisTooFarAhead)
                    + " beyond the allowed drift; synchronise the nodes' clocks (NTP)";
        }
    }

    /** The request was routed with a ring that differs from the replicas' ring. Fetch the ring and retry. */
    @Wire(4)
    record StaleRing(long epoch, @Fixed Effect effect) implements Failure {
        @Override
        public String message() {
            return "stale ring: the request was routed with a different epoch than the replicas use (" + epoch
                    + "); fetch the ring and retry";
        }
    }

    /** Storage errors, such as a full disk or a damaged file, left too few replicas to meet the consistency level. */
    @Wire(5)
    record StorageFailed(
            @Truncated(MAX_DETAIL_BYTES) String detail,
            @Fixed Effect effect) implements Failure {
        @Override
        public String message() {
            return "storage failed: " + detail;
        }
    }

    /**
     * The request is invalid, for example because of an unknown cache, an oversized key or value, or an unsupported
     * level.
     */
    @Wire(6)
    record BadRequest(@Truncated(MAX_DETAIL_BYTES) String detail) implements WithoutEffect {

        @Override
        public String message() {
            return "bad request: " + detail;
        }
    }

    /** The user lacks the required permission in the node's users file. */
    @Wire(7)
    record Forbidden(@Truncated(MAX_DETAIL_BYTES) String detail) implements WithoutEffect {

        @Override
        public String message() {
            return "forbidden: " + detail;
        }
    }

    /**
     * Asks the client to send its write again with a version above {@code version}. Only a request with an
     * {@link IdempotencyKey} gets this reply, and applications never see it.
     *
     * @param effect {@code UNKNOWN} for a plain write, which replicas may have stored with its old version.
     *     {@code NONE} for a Paxos operation: this attempt has proposed nothing, but the replicas cannot prove the same
     *     for other attempts. The client may then change the version only if it knows that none of them had an effect
     */
    @Wire(9)
    record Superseded(Version version, @Fixed Effect effect) implements Failure {

        @Override
        public String message() {
            return "superseded: a replica has a newer version; send the write again with a version above " + version;
        }
    }

    /** The cache exceeds its size limit, and its eviction policy cannot free enough space. */
    @Wire(8)
    record CacheFull(@As("cache") String cache) implements WithoutEffect {

        @Override
        public String message() {
            return "cache '" + cache + "' is full; delete keys, raise max-bytes or max-entries, or set eviction=lfu";
        }
    }
}
