package io.murmur.client.internal.connection;

import io.murmur.model.Consistency;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** An immutable set of options that determine how a {@link PendingCall} is routed and retried. */
public record CallOptions(int bits) {

    /** All combinations, indexed by their bits, so that combining options allocates nothing. */
    private static final CallOptions[] ALL =
            IntStream.range(0, 1 << 11).mapToObj(CallOptions::new).toArray(CallOptions[]::new);

    /** The empty set, which describes a plain read. */
    public static final CallOptions READ = ALL[0];

    /** The request may change data. It gets a version, which identifies it across attempts. */
    public static final CallOptions WRITE = ALL[1];

    /**
     * The request may be slow, like a batch, so its attempts are long. It prefers the key's first replica, which all
     * keys of a batch share, over round-robin selection.
     */
    public static final CallOptions BATCH = ALL[1 << 1];

    /**
     * Only the latest attempt's reply counts: an earlier attempt that changed nothing does not stop a later one from
     * being applied.
     */
    public static final CallOptions ATOMIC = ALL[1 << 2];

    /** Keeps all attempts in the client's region. Another region would not detect a retry, and apply it again. */
    public static final CallOptions PIN_TO_REGION = ALL[1 << 3];

    /**
     * Prefers the key's first replica in the client's region, regardless of the zone, so that all clients use the same
     * coordinator. The latency is not sampled, because the node may delay the reply on purpose.
     */
    public static final CallOptions SHARE_COORDINATOR = ALL[1 << 4];

    /** Extends {@link #SHARE_COORDINATOR} to the clients of all regions, for locks, semaphores and rate limiters. */
    public static final CallOptions SHARE_GLOBAL_COORDINATOR = ALL[1 << 5].with(SHARE_COORDINATOR);

    /** Exempts the request from the retry budget, and also retries it if a node reports an overload. */
    public static final CallOptions RETRY_UNTIL_DEADLINE = ALL[1 << 6];

    /**
     * The attempts wait for each other's locks, so retrying slow ones would keep overloaded nodes from recovering. Such
     * a retry happens late, at most once, and is never exempt from the retry budget.
     */
    public static final CallOptions EXPENSIVE_RETRY = ALL[1 << 7];

    /** Lets the request exceed the client's in-flight limit. */
    public static final CallOptions URGENT = ALL[1 << 8];

    /** Makes a node's rejection name the key, because the reason may be the value that is stored there. */
    public static final CallOptions NAME_KEY_IN_ERRORS = ALL[1 << 9];

    /**
     * Makes the request wait until its deadline if the client or a node has no capacity for it. Meant for callers that
     * block, because their number bounds the waiting requests.
     */
    public static final CallOptions WAIT_FOR_CAPACITY = ALL[1 << 10];

    public static CallOptions writeIf(boolean isWrite) {
        return isWrite ? WRITE : READ;
    }

    public CallOptions with(CallOptions others) {
        return ALL[bits | others.bits];
    }

    public CallOptions withIf(boolean condition, CallOptions others) {
        return condition ? with(others) : this;
    }

    /** Adds the options that a consistency level requires. Null stands for the cache's default level. */
    public CallOptions atLevel(@Nullable Consistency level) {
        return withIf(has(WRITE) && level != null && level.isSerial(), ATOMIC)
                .withIf(Consistency.LOCAL_SERIAL.equals(level), PIN_TO_REGION);
    }

    boolean has(CallOptions others) {
        return (bits & others.bits) == others.bits;
    }
}
