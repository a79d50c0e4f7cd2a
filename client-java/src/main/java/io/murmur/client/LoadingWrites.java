package io.murmur.client;

import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Writes of a {@link LoadingCache}: its writer first, if there is one, and then the cache. Safe from any thread. */
final class LoadingWrites<K, V> {

    private final Cache<byte[], byte[]> entries;
    private final BlockingCache<byte[], byte[]> stored;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final LoadingOptions options;
    private final @Nullable CacheWriter<? super K, ? super V> writer;
    private final LoadingState<K, V> shared;

    LoadingWrites(
            Cache<byte[], byte[]> entries,
            Codec<K> keys,
            Codec<V> values,
            LoadingOptions options,
            @Nullable CacheWriter<? super K, ? super V> writer,
            LoadingState<K, V> shared) {
        this.entries = entries;
        this.stored = entries.blocking();
        this.keys = keys;
        this.values = values;
        this.options = options;
        this.writer = writer;
        this.shared = shared;
    }

    private interface Writing {
        void run() throws Exception;
    }

    /** Returns how many bytes the value has in the cluster. */
    int store(K key, V value) {
        byte[] name = keys.encode(key);
        byte[] entry = values.encode(value);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(name, () -> to.write(key, value));
        }
        try {
            ask(name, () -> stored.put(name, entry, options.ofValues()));
        } catch (MurmurException e) {
            if (to != null) {
                forget(name, e);
            }
            throw e;
        } finally {
            // Who comes from now on is not to get what was loaded before.
            shared.loads.remove(key);
        }
        shared.puts.increment();
        return entry.length;
    }

    void delete(K key) {
        byte[] name = keys.encode(key);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(name, () -> to.delete(key));
        }
        try {
            ask(name, () -> stored.delete(name));
        } finally {
            shared.loads.remove(key);
        }
        shared.deletions.increment();
    }

    void clear() {
        ask(new byte[0], stored::clear);
        shared.loads.clear();
    }

    /** Fails at once while the cluster does not answer. */
    private void ask(byte[] name, Runnable call) {
        shared.outage.throwIfOn(entries.clock().monotonicNanos());
        try {
            call.run();
            shared.outage.over();
        } catch (MurmurException e) {
            shared.outage.note(e, name, entries.clock().monotonicNanos());
            throw e;
        }
    }

    /** When the writer fails, nobody knows what it has written: the next reader is to load that. */
    private void write(byte[] name, Writing writing) {
        try {
            writing.run();
        } catch (Exception e) {
            forget(name, e);
            throw e instanceof RuntimeException unchecked ? unchecked : new CompletionException(e);
        }
    }

    private void forget(byte[] name, Exception because) {
        try {
            stored.delete(name);
        } catch (MurmurException notForgotten) {
            because.addSuppressed(notForgotten);
        }
    }
}
