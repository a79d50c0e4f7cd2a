package io.murmur.jcache;

import static io.murmur.jcache.ClusterCalls.call;

import io.murmur.client.Batch;
import io.murmur.client.BlockingCache;
import io.murmur.client.Cache;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.Read;
import io.murmur.jcache.KnownEntries.Difference;
import io.murmur.jcache.KnownEntries.Stored;
import io.murmur.model.Key;
import io.murmur.model.Marker;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Entries of one cache as the cluster has them. A change takes effect only if the entry is still as it was read. */
final class StoredEntries<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(StoredEntries.class);

    private final BlockingCache<K, byte[]> cache;

    /** The same, in which a lease is seen. */
    private final BlockingCache<K, byte[]> withLeases;

    /** The same, with keys as they are stored, too. */
    private final Cache<Key, byte[]> asStored;

    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;

    /** Null while the cache has no listeners. */
    private volatile @Nullable KnownEntries known;

    /** An entry as it was read. */
    record Held<V>(byte[] bytes, V value, Optional<Instant> expiresAt) {}

    StoredEntries(MurmurClient client, String name, Codec<K> keys, Codec<V> values) {
        this.cache = client.cache(name, keys, Codec.bytes()).blocking();
        this.withLeases = client.cache(name, keys, Codec.stored()).blocking();
        this.asStored = client.cache(name, Codec.of(Key::bytes, bytes -> new Key(name, bytes)), Codec.stored());
        this.name = name;
        this.keys = keys;
        this.values = values;
    }

    /** Returns a follower that is not started yet, and records the changes of this process for it from now on. */
    ChangeFollower follow(KnownEntries record) {
        known = record;
        return new ChangeFollower(name, asStored, record);
    }

    /** Records no more changes. */
    void unfollow() {
        known = null;
    }

    K key(Key stored) {
        return keys.decode(stored.bytes());
    }

    byte[] bytes(V value) {
        return values.encode(value);
    }

    @Nullable
    V value(byte @Nullable [] stored) {
        return stored == null ? null : values.decode(stored);
    }

    /** Records that a key has no value, and returns what listeners have not heard of that; null for nothing. */
    @Nullable
    Difference foundMissing(K key) {
        return refresh(key, () -> null);
    }

    /** Reads a key, and returns what listeners have not heard of it; null for nothing, and when the cluster does not answer: then the follower tells them. */
    @Nullable
    Difference readAgain(K key) {
        try {
            return refresh(key, () -> {
                Read<byte[]> read = withLeases.read(key);
                return read.value()
                        .map(bytes -> new Stored(bytes, read.expiresAt()))
                        .orElse(null);
            });
        } catch (MurmurException e) {
            LOG.debug("a value that was loaded could not be read again", e);
            return null;
        }
    }

    private @Nullable Difference refresh(K key, Supplier<@Nullable Stored> read) {
        KnownEntries record = known;
        return record == null ? null : record.refresh(new Key(name, keys.encode(key)), read);
    }

    /** Has a loaded value stored, and records it. Returns whether it was stored. */
    boolean fill(K key, V value, Duration timeToLive, BooleanSupplier storing) {
        return known == null ? call(storing::getAsBoolean) : recorded(key, values.encode(value), timeToLive, storing);
    }

    /** @param bytes null for a removal */
    private boolean recorded(K key, byte @Nullable [] bytes, Duration timeToLive, BooleanSupplier change) {
        KnownEntries record = known;
        if (record == null) {
            return call(change::getAsBoolean);
        }
        Optional<Instant> end = timeToLive.equals(ExpiryRules.NEVER)
                ? Optional.empty()
                : Optional.of(Instant.now().plus(timeToLive));
        Stored stored = bytes == null ? null : new Stored(bytes, end);
        return call(() -> record.change(new Key(name, keys.encode(key)), stored, change));
    }

    @Nullable
    Held<V> get(K key) {
        Read<byte[]> read = call(() -> cache.read(key));
        return read.value()
                .flatMap(bytes -> decoded(key, bytes).map(value -> new Held<>(bytes, value, read.expiresAt())))
                .orElse(null);
    }

    /** A value whose class has changed is removed: it could be neither read nor replaced. */
    private Optional<V> decoded(K key, byte[] bytes) {
        try {
            return Optional.of(values.decode(bytes));
        } catch (RuntimeException e) {
            LOG.warn("a value cannot be read any more, and is removed: {}", e.toString());
            call(() -> cache.remove(key, bytes));
            return Optional.empty();
        }
    }

    /** Returns those of some keys that hold a value, without their expiries. */
    Map<K, Held<V>> getAll(Collection<? extends K> wanted) {
        Map<K, Held<V>> found = new HashMap<>();
        Batch<K, byte[]> batch = call(() -> cache.getAll(wanted));
        batch.done()
                .forEach((key, bytes) -> decoded(key, bytes)
                        .ifPresent(value -> found.put(key, new Held<>(bytes, value, Optional.empty()))));
        // Retries each failed key, and throws if it fails again.
        for (K key : batch.failed().keySet()) {
            Held<V> held = get(key);
            if (held != null) {
                found.put(key, held);
            }
        }
        return found;
    }

    /** Whatever is there. */
    void put(K key, V value, Duration timeToLive) {
        call(() -> cache.put(key, values.encode(value), lasting(timeToLive)));
    }

    /**
     * Puts a value where there is none.
     *
     * @param timeToLive {@link ExpiryRules#NEVER} for no end
     */
    boolean create(K key, byte[] bytes, Duration timeToLive) {
        return recorded(
                key,
                bytes,
                timeToLive,
                () -> cache.putIfAbsent(key, bytes, lasting(timeToLive)).applied());
    }

    boolean replace(K key, byte[] former, byte[] bytes, Duration timeToLive) {
        return recorded(
                key,
                bytes,
                timeToLive,
                () -> cache.compareAndSet(key, former, bytes, lasting(timeToLive))
                        .applied());
    }

    /** Has the same value end at another time. */
    void touch(K key, Held<V> held, Duration timeToLive) {
        call(() -> cache.compareAndSet(key, held.bytes(), held.bytes(), lasting(timeToLive)));
    }

    boolean remove(K key, byte[] former) {
        return recorded(
                key, null, ExpiryRules.NEVER, () -> cache.remove(key, former).applied());
    }

    /** Keeps a load that is under way for a key from being stored. Returns false when the key has a value. */
    boolean cancelLoad(K key) {
        byte[] entry = call(() -> withLeases.get(key)).orElse(null);
        if (entry == null || !Marker.isLease(entry)) {
            return entry == null || Marker.is(entry);
        }
        return call(() -> withLeases.remove(key, entry)).applied() || cancelLoad(key);
    }

    void clear() {
        call(cache::clear);
    }

    /** Skips a key that cannot be decoded, for example because its class has changed: no caller can ask for it. */
    private Stream<K> readableKey(Key stored) {
        try {
            return Stream.of(key(stored));
        } catch (RuntimeException e) {
            LOG.debug("skipping an unreadable key of the cache '{}'", name, e);
            return Stream.empty();
        }
    }

    Iterator<K> keys() {
        Iterator<K> stored = StreamSupport.stream(asStored.blocking().keys().spliterator(), false)
                .flatMap(this::readableKey)
                .iterator();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return call(stored::hasNext);
            }

            @Override
            public K next() {
                return call(stored::next);
            }
        };
    }

    /** For how long an entry would stay; {@link ExpiryRules#NEVER} for good. */
    static Duration left(Held<?> held) {
        return held.expiresAt()
                .map(end -> Duration.between(Instant.now(), end))
                .map(left -> left.toMillis() < 1 ? Duration.ofMillis(1) : left)
                .orElse(ExpiryRules.NEVER);
    }

    static CallOptions lasting(Duration timeToLive) {
        return timeToLive.equals(ExpiryRules.NEVER)
                ? CallOptions.DEFAULT.withoutExpiry()
                : CallOptions.DEFAULT.withTimeToLive(timeToLive);
    }
}
