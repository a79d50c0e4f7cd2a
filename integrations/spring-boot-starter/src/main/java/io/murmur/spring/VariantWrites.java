package io.murmur.spring;

import io.murmur.client.Cache;
import io.murmur.client.ConditionalResult;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the puts that follow a miss on an undecodable entry, so that two versions of an application stop replacing
 * each other's values (see {@link VariantCodec}). The entry keeps its expiry time, unless this application's TTL ends
 * earlier. Thread-safe.
 */
final class VariantWrites {

    private static final Logger LOG = LoggerFactory.getLogger(VariantWrites.class);

    /** Bounds the misses that no put follows. Forgetting a key costs only further invocations of its method. */
    private static final int MAX_EXPECTED_KEYS = 10_000;

    private final Cache<Object, byte[]> entries;
    private final VariantCodec codec;
    private final LoadingOptions options;

    /** The longest TTL that the options set; null if they use the default of the cache. */
    private final @Nullable Duration maxTtl;

    /** The number of misses of each key that no put has followed yet. */
    private final Map<Object, Integer> expected = new ConcurrentHashMap<>();

    VariantWrites(
            Cache<Object, byte[]> entries, VariantCodec codec, LoadingOptions options, @Nullable Duration maxTtl) {
        this.entries = entries;
        this.codec = codec;
        this.options = options;
        this.maxTtl = maxTtl;
    }

    /** Records a miss on an entry that is probably undecodable. */
    void expectPut(Object key) {
        if (expected.size() >= MAX_EXPECTED_KEYS) {
            expected.clear();
        }
        expected.merge(key, 1, Integer::sum);
    }

    /** Stores a value after such a miss. Returns false if the caller must use a plain put instead. */
    boolean putIfExpected(Object key, Object value) {
        if (expected.isEmpty() || !expected.containsKey(key)) {
            return false;
        }
        expected.computeIfPresent(key, (ignored, count) -> count == 1 ? null : count - 1);
        try {
            return put(key, codec.encode(value), true);
        } catch (MurmurException e) {
            LOG.debug("cannot keep the other variants of a value", e);
            return false;
        }
    }

    /** Stores an encoded value if the key has an undecodable entry, and returns whether it did. */
    boolean putIfUndecodable(Object key, byte[] encoded) {
        return put(key, encoded, false);
    }

    /** With {@code acceptsEqual}, also succeeds if a concurrent put has stored the same value. */
    private boolean put(Object key, byte[] encoded, boolean acceptsEqual) {
        ReadResult<byte[]> read = entries.read(key);
        Optional<byte[]> current = read.value();
        while (current.isPresent()) {
            byte[] stored = current.get();
            byte[] own = codec.ownVariant(stored);
            if (own != null && !(acceptsEqual && Arrays.equals(own, encoded))) {
                return false;
            }
            // An unchanged entry is written too, because the read may have been stale.
            ConditionalResult<byte[]> result = entries.compareAndSet(
                    key, stored, own == null ? codec.afterPut(stored, encoded) : stored, expiryAfter(read));
            if (result.applied()) {
                return true;
            }
            current = result.currentValue();
        }
        return false;
    }

    private RequestOptions expiryAfter(ReadResult<byte[]> read) {
        Instant end = read.expiresAt().orElse(null);
        boolean keepsExpiry = end != null
                && (maxTtl == null || Duration.between(Instant.now(), end).compareTo(maxTtl) <= 0);
        return keepsExpiry ? RequestOptions.defaults() : options.writeOptions();
    }
}
