package io.murmur.node.backup;

import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.client.WriteResult;
import io.murmur.model.Cell;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Bulk-loads entries into a cluster, with a bounded number of writes in flight. Blocks when the limit is reached. Not
 * thread-safe.
 */
public final class BulkEntryWriter {

    private static final int MAX_IN_FLIGHT = 256;

    /** Approximate limit on the total size of the values in flight. */
    private static final int MAX_IN_FLIGHT_BYTES = 32 << 20;

    private static final int BYTES_PER_PERMIT = MAX_IN_FLIGHT_BYTES / MAX_IN_FLIGHT;

    /** Uses a long timeout to survive short node outages. The latency of a single write does not matter here. */
    private static final RequestOptions LONG_TIMEOUT = RequestOptions.defaults().timeout(Duration.ofSeconds(30));

    private final MurmurClient client;
    private final Map<String, AsyncCache<byte[], byte[]>> caches = new HashMap<>();
    private final Semaphore availablePermits = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicReference<@Nullable String> firstRejected = new AtomicReference<>();
    private final AtomicLong written = new AtomicLong();
    private long sent;

    public BulkEntryWriter(MurmurClient client) {
        this.client = client;
    }

    /**
     * Writes an entry asynchronously, unless it has already expired.
     *
     * @param value a string or collection in its stored encoding
     * @param expiresAtMillis expiry time since the Unix epoch, or {@link Cell#NEVER}
     * @throws IOException if an earlier write has failed
     */
    public void write(String cache, byte[] key, byte[] value, long expiresAtMillis, String... tags)
            throws IOException, InterruptedException {
        long ttlMillis = expiresAtMillis - System.currentTimeMillis();
        if (ttlMillis > 0) {
            RequestOptions options = expiresAtMillis == Cell.NEVER
                    ? LONG_TIMEOUT.noExpiry()
                    : LONG_TIMEOUT.ttl(Duration.ofMillis(ttlMillis));
            send(cache, key, value.length, to -> to.put(key, value, options.tags(tags)));
        }
    }

    /** Like {@link #write}, but deletes the key if the value is null or has expired. */
    void replace(String cache, byte[] key, byte @Nullable [] value, long expiresAtMillis)
            throws IOException, InterruptedException {
        long before = sent;
        if (value != null) {
            write(cache, key, value, expiresAtMillis);
        }
        if (sent == before) {
            send(cache, key, 0, from -> from.delete(key, LONG_TIMEOUT));
        }
    }

    private void send(
            String cache,
            byte[] key,
            int bytes,
            Function<AsyncCache<byte[], byte[]>, CompletableFuture<WriteResult>> call)
            throws IOException, InterruptedException {
        int permits = Math.min(MAX_IN_FLIGHT, 1 + bytes / BYTES_PER_PERMIT);
        throwIfFailed();
        availablePermits.acquire(permits);
        call.apply(caches.computeIfAbsent(
                        cache,
                        name -> client.cache(name, Codec.bytes(), Codec.bytes()).async()))
                .whenComplete((result, thrown) -> {
                    if (cause(thrown) instanceof InvalidRequestException reason) {
                        recordRejected(key, String.valueOf(reason.getMessage()));
                    } else if (thrown == null) {
                        written.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, thrown);
                    }
                    availablePermits.release(permits);
                });
        sent++;
    }

    /**
     * Records an entry that was rejected, for example for exceeding a size limit. The other entries are still written.
     */
    public void recordRejected(byte[] key, String reason) {
        firstRejected.compareAndSet(null, "'" + new String(key, StandardCharsets.UTF_8) + "': " + reason);
        rejected.incrementAndGet();
    }

    /** Returns a summary of the rejected entries, or null if there were none. */
    public @Nullable String rejectionSummary() {
        return rejected.get() == 0 ? null : rejected + " entries were rejected; the first is " + firstRejected.get();
    }

    private static @Nullable Throwable cause(@Nullable Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
    }

    /**
     * Waits for all writes in flight, and returns the total number of entries written or deleted.
     *
     * @throws IOException if a write has failed
     */
    public long finish() throws IOException, InterruptedException {
        availablePermits.acquire(MAX_IN_FLIGHT);
        availablePermits.release(MAX_IN_FLIGHT);
        throwIfFailed();
        return written.get();
    }

    private void throwIfFailed() throws IOException {
        Throwable thrown = failure.get();
        if (thrown != null) {
            Throwable cause = cause(thrown);
            throw new IOException(
                    "failed to write an entry to the cluster: " + (cause == null ? thrown : cause).getMessage(),
                    thrown);
        }
    }
}
