package io.murmur.storage.count;

import io.murmur.model.Cell;
import io.murmur.spi.Storage.KeySetDigest;
import java.util.Arrays;

/**
 * The number and the hash sum of a set of keys, for a period of time. It remembers the keys that expire first, and the
 * period ends at the first expiry that it does not remember. Changes commute. Not thread-safe.
 */
final class KeyTally {

    private static final int MIN_EXPIRIES = 16;
    /** Limits the memory to half a byte for each key. */
    private static final int KEYS_PER_EXPIRY = 32;

    private static final long[] NO_EXPIRIES = {};

    private final long sinceMillis;
    private long untilMillis = Cell.NEVER;

    // The keys that are live at sinceMillis.
    private long keys;
    private long hashSum;

    /** The expiry times before {@link #untilMillis}, in any order. A negated time cancels that of a removed key. */
    private long[] expiryTimes = NO_EXPIRIES;

    private long[] expiryHashes = NO_EXPIRIES;
    private int expiries;

    /** Creates an empty tally whose period starts at a time in epoch milliseconds, which must not be negative. */
    KeyTally(long sinceMillis) {
        this.sinceMillis = sinceMillis;
    }

    /**
     * Changes the time until which a key is live.
     *
     * @param beforeMillis the key's previous expiry time, or 0 if it had no value
     * @param afterMillis the key's new expiry time, or 0 if it has no value
     */
    void replace(long hash, long beforeMillis, long afterMillis) {
        if (beforeMillis != afterMillis) {
            add(hash, beforeMillis, -1);
            add(hash, afterMillis, 1);
        }
    }

    private void add(long hash, long expiryMillis, int sign) {
        if (expiryMillis <= sinceMillis) {
            return;
        }
        keys += sign;
        hashSum += sign * hash;
        if (expiryMillis < untilMillis && expiries == expiryTimes.length) {
            makeRoom();
        }
        if (expiryMillis < untilMillis) {
            expiryTimes[expiries] = sign * expiryMillis;
            expiryHashes[expiries++] = hash;
        }
    }

    /** Enlarges the arrays, or else shortens the period so that the later half of the expiries is not needed. */
    private void makeRoom() {
        int capacity = Math.max(MIN_EXPIRIES, expiries + expiries / 2);
        if (expiries == 0 || capacity <= MIN_EXPIRIES + keys / KEYS_PER_EXPIRY) {
            expiryTimes = Arrays.copyOf(expiryTimes, capacity);
            expiryHashes = Arrays.copyOf(expiryHashes, capacity);
            return;
        }
        untilMillis = Arrays.stream(expiryTimes).map(Math::abs).sorted().toArray()[expiries / 2];
        expiries = 0;
        for (int index = 0; index < expiryTimes.length; index++) {
            if (Math.abs(expiryTimes[index]) < untilMillis) {
                expiryTimes[expiries] = expiryTimes[index];
                expiryHashes[expiries++] = expiryHashes[index];
            }
        }
    }

    /** Returns whether a time is in the period. */
    boolean isValidAt(long wallMillis) {
        return sinceMillis <= wallMillis && wallMillis < untilMillis;
    }

    /** Returns an independent tally whose period is one millisecond of this tally's period. */
    KeyTally at(long wallMillis) {
        KeyTally moment = new KeyTally(wallMillis);
        moment.untilMillis = wallMillis + 1;
        moment.keys = keys;
        moment.hashSum = hashSum;
        for (int index = 0; index < expiries; index++) {
            if (Math.abs(expiryTimes[index]) <= wallMillis) {
                int sign = Long.signum(expiryTimes[index]);
                moment.keys -= sign;
                moment.hashSum -= sign * expiryHashes[index];
            }
        }
        return moment;
    }

    /** Returns the number of keys at the start of the period. */
    long keys() {
        return keys;
    }

    /** Returns the keys at the start of the period. */
    KeySetDigest digest() {
        return new KeySetDigest(keys, hashSum);
    }
}
