package io.murmur.node.backup;

import io.murmur.client.Cache;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.Receipt;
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

/** Writer of many entries to a cluster, some hundred of them at a time. For one thread; blocks. */
public final class EntryWriter {

    private static final int UNDER_WAY = 256;

    /** Long ones are few at a time: all together are at most about so long. */
    private static final int UNDER_WAY_BYTES = 32 << 20;

    private static final int BYTES_OF_ONE = UNDER_WAY_BYTES / UNDER_WAY;

    /** Nobody waits for a single one, and a node may be away for a moment. */
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(30));

    private final MurmurClient client;
    private final Map<String, Cache<byte[], byte[]>> caches = new HashMap<>();
    private final Semaphore free = new Semaphore(UNDER_WAY);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicReference<@Nullable String> firstRefused = new AtomicReference<>();
    private final AtomicLong written = new AtomicLong();
    private long sent;

    public EntryWriter(MurmurClient client) {
        this.client = client;
    }

    /**
     * Writes an entry, now or soon.
     *
     * @param value as a node holds it: a string, or a hash, a set or a list
     * @param expiresAtMillis since the Unix epoch; {@link Cell#NEVER} for never
     * @throws IOException when an earlier one could not be written
     */
    public void write(String cache, byte[] key, byte[] value, long expiresAtMillis)
            throws IOException, InterruptedException {
        long left = expiresAtMillis - System.currentTimeMillis();
        if (left > 0) {
            CallOptions options = expiresAtMillis == Cell.NEVER
                    ? PATIENT.withoutExpiry()
                    : PATIENT.withTimeToLive(Duration.ofMillis(left));
            send(cache, key, value.length, to -> to.put(key, value, options));
        }
    }

    /** As {@link #write}, over an older value: a key is deleted when it has no value, or one that has expired. */
    void replace(String cache, byte[] key, byte @Nullable [] value, long expiresAtMillis)
            throws IOException, InterruptedException {
        long before = sent;
        if (value != null) {
            write(cache, key, value, expiresAtMillis);
        }
        if (sent == before) {
            send(cache, key, 0, from -> from.delete(key, PATIENT));
        }
    }

    private void send(
            String cache, byte[] key, int bytes, Function<Cache<byte[], byte[]>, CompletableFuture<Receipt>> call)
            throws IOException, InterruptedException {
        int permits = Math.min(UNDER_WAY, 1 + bytes / BYTES_OF_ONE);
        free.acquire(permits);
        check();
        call.apply(caches.computeIfAbsent(cache, name -> client.cache(name, Codec.bytes(), Codec.bytes())))
                .whenComplete((receipt, thrown) -> {
                    if (cause(thrown) instanceof MurmurException.BadRequest why) {
                        refuse(key, String.valueOf(why.getMessage()));
                    } else if (thrown == null) {
                        written.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, thrown);
                    }
                    free.release(permits);
                });
        sent++;
    }

    /** Takes note of an entry that no cluster with these limits takes; the others are written all the same. */
    public void refuse(byte[] key, String why) {
        firstRefused.compareAndSet(null, "'" + new String(key, StandardCharsets.UTF_8) + "': " + why);
        refused.incrementAndGet();
    }

    /** Returns what was refused, for people; null when nothing was. */
    public @Nullable String refusals() {
        return refused.get() == 0 ? null : refused + " entries were refused; the first is " + firstRefused.get();
    }

    private static @Nullable Throwable cause(@Nullable Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
    }

    /**
     * Waits until all are written, and returns how many there were.
     *
     * @throws IOException when one could not be
     */
    public long finish() throws IOException, InterruptedException {
        free.acquire(UNDER_WAY);
        free.release(UNDER_WAY);
        check();
        return written.get();
    }

    private void check() throws IOException {
        Throwable thrown = failure.get();
        if (thrown != null) {
            Throwable cause = cause(thrown);
            throw new IOException(
                    "the cluster did not take an entry: " + (cause == null ? thrown : cause).getMessage(), thrown);
        }
    }
}
