package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.SampleValues;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Writes increasing numbers to keys at QUORUM, and checks that reads never return an older number than the last
 * acknowledged one. Thread-safe, provided that only one thread at a time writes each key.
 */
final class Registers {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);

    private final Cache<String, String> cache;
    private final String prefix;
    private final String padding;
    private final AtomicLongArray acknowledged;
    private final AtomicLong sequence = new AtomicLong();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();

    /** Writes that are in flight or have failed. They may take effect at any later time. */
    private final Set<Long> inDoubt = ConcurrentHashMap.newKeySet();

    Registers(MurmurClient client, String prefix, int keys, int valueBytes) {
        this.cache = client.cache("default", Codec.string(), Codec.string());
        this.prefix = prefix;
        this.padding = " " + SampleValues.text(1, valueBytes);
        this.acknowledged = new AtomicLongArray(keys);
    }

    /** Attempts one write. */
    void write(int key) {
        long number = sequence.incrementAndGet();
        inDoubt.add(number);
        try {
            cache.put(prefix + key, number + padding, QUORUM);
        } catch (MurmurException e) {
            return;
        }
        acknowledged.set(key, number);
        inDoubt.remove(number);
        writes.incrementAndGet();
    }

    /** Attempts one read and checks its result. Returns false if the request failed. */
    boolean read(int key) {
        long expected = acknowledged.get(key);
        long found;
        try {
            found = Long.parseLong(cache.get(prefix + key, QUORUM).orElse("0").split(" ", 2)[0]);
        } catch (MurmurException e) {
            return false;
        }
        if (!inDoubt.contains(found)) {
            assertThat(found).as("value of %s%d", prefix, key).isGreaterThanOrEqualTo(expected);
        }
        reads.incrementAndGet();
        return true;
    }

    /** Checks every key, and retries reads that fail. */
    void assertNothingLost() {
        for (int each = 0; each < acknowledged.length(); each++) {
            int key = each;
            if (!read(key)) {
                Nodes.await(prefix + key + " is readable", () -> read(key));
            }
        }
    }

    /** Returns the number of acknowledged writes. */
    long writes() {
        return writes.get();
    }

    /** Returns the number of checked reads. */
    long reads() {
        return reads.get();
    }
}
