package io.murmur.client;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Memory of a cluster that did not answer: for a second it is not asked, and then by one caller alone, until it answers that one. So not every caller waits for it. Times are of the
 * monotonic clock. Safe from any thread.
 */
final class OutageMemory {

    private static final Logger LOG = LoggerFactory.getLogger(OutageMemory.class);

    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** One unavailable key tells only of its own owners. So many, with no answer in between, are an outage. */
    private static final int MAX_UNAVAILABLE_KEYS = 5;

    /** Whether a call has failed since the last answer. While none has, no call takes the lock. */
    private volatile boolean hasFailed;

    private final Set<ByteBuffer> unavailableKeys = new HashSet<>();
    private boolean isOn;
    private long askedNanos;
    private @Nullable Long warnedNanos;

    /** Takes note of why a call for a key has failed, and warns of an outage once a minute. */
    synchronized void note(MurmurException failure, byte[] key, long nowNanos) {
        boolean isOfAll = failure instanceof MurmurException.ConnectionLost
                || (failure instanceof MurmurException.Timeout timeout && timeout.required() == 0);
        if (failure instanceof MurmurException.Unavailable) {
            hasFailed = true;
            if (!isOn) {
                unavailableKeys.add(ByteBuffer.wrap(key));
            }
            isOfAll = unavailableKeys.size() >= MAX_UNAVAILABLE_KEYS;
        }
        if (isOfAll) {
            hasFailed = true;
            isOn = true;
            askedNanos = nowNanos;
            if (warnedNanos == null || nowNanos - warnedNanos >= WARNING_PAUSE_NANOS) {
                warnedNanos = nowNanos;
                LOG.warn("the cluster does not answer, and is asked once a second: {}", failure.getMessage());
            }
        }
    }

    /** Fails as a call would that is not made. */
    void throwIfOn(long nowNanos) {
        if (!hasFailed) {
            return;
        }
        synchronized (this) {
            if (isOn && nowNanos - askedNanos < PAUSE_NANOS) {
                throw new MurmurException.Skipped("the cluster did not answer a moment ago, and is not asked");
            }
            askedNanos = nowNanos;
        }
    }

    /** A call was answered. */
    void over() {
        if (hasFailed) {
            synchronized (this) {
                hasFailed = false;
                isOn = false;
                unavailableKeys.clear();
            }
        }
    }
}
