package io.murmur.migration.load;

import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.datatypes.collection.ExpiringValue;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.PageWalk;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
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
    private static final RequestOptions LONG_TIMEOUT = RequestOptions.defaults().timeout(Duration.ofSeconds(30)).consistency(io.murmur.client.ConsistencyLevel.QUORUM);

    /** Reads and writes values of every kind. */
    public static final Codec<TypedValue> RAW = Codec.raw(TypedValue::kindCode, TypedValue::bytes, TypedValue::of);

    private final MurmurClient client;
    private final Map<String, AsyncCache<byte[], TypedValue>> caches = new HashMap<>();
    private final Semaphore availablePermits = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Queue<Rejection> rejections = new ConcurrentLinkedQueue<>();
    private final RejectionHandler onRejected;
    private final AtomicLong written = new AtomicLong();

    /** An entry that cannot be stored, for example because it exceeds a size limit. */
    public record Rejection(String cache, byte[] key, String reason) {}

    /** Receives rejections during later calls of the writer, on the calling thread. */
    public interface RejectionHandler {
        void accept(Rejection rejection) throws IOException;
    }

    public BulkEntryWriter(MurmurClient client, RejectionHandler onRejected) {
        this.client = client;
        this.onRejected = onRejected;
    }

    /**
     * Writes an entry asynchronously, unless it has already expired.
     *
     * @param value a string, a placeholder or a collection
     * @param expiresAtMillis expiry time since the Unix epoch, or {@link Cell#NEVER}
     * @param pages has the pages of a paged collection; if one is missing or damaged, the entry is rejected
     * @return false if the entry has expired
     * @throws IOException if an earlier write has failed
     */
    public boolean write(
            String cache, byte[] key, TypedValue value, long expiresAtMillis, SavedPages pages, String... tags)
            throws IOException, InterruptedException {
        long ttlMillis = expiresAtMillis - System.currentTimeMillis();
        if (ttlMillis <= 0) {
            return false;
        }
        if (value.isPaged()) {
            upload(cache, key, upload -> {
                copyPages(StoredRoot.of(value), pages, upload);
                return new ExpiringValue(value, expiresAtMillis);
            });
        } else {
            RequestOptions options = expiresAtMillis == Cell.NEVER
                    ? LONG_TIMEOUT.noExpiry()
                    : LONG_TIMEOUT.ttl(Duration.ofMillis(ttlMillis));
            send(cache, key, value.length(), to -> to.put(key, value, options.tags(tags)));
        }
        return true;
    }

    /** Writes the value of a key of {@link io.murmur.model.KeyKind#SCRIPT}, which needs the admin permission. */
    public void writeScript(Key key, byte[] value) throws IOException, InterruptedException {
        Codec<Key> keys = Codec.of(Key::bytes, bytes -> key);
        AsyncCache<Key, byte[]> scripts =
                client.cache(key.cache(), keys, Codec.bytes()).async();
        send(key.cache(), key.bytes(), value.length, entries -> scripts.put(key, value, LONG_TIMEOUT.noExpiry()));
    }

    /** Like {@link #write}, but deletes the key if the value is null or has expired. */
    public void replace(String cache, byte[] key, @Nullable TypedValue value, long expiresAtMillis, SavedPages pages)
            throws IOException, InterruptedException {
        if (value == null || !write(cache, key, value, expiresAtMillis, pages)) {
            delete(cache, key);
        }
    }

    void delete(String cache, byte[] key) throws IOException, InterruptedException {
        send(cache, key, 0, from -> from.delete(key, LONG_TIMEOUT));
    }

    void reject(String cache, byte[] key, String reason) throws IOException {
        onRejected.accept(new Rejection(cache, key, reason));
    }

    /** Produces a paged collection. */
    interface CollectionSource {

        /**
         * Adds the pages that are not inline to an upload, and returns the root.
         *
         * @throws IllegalArgumentException if the collection is invalid
         */
        ExpiringValue writeTo(CollectionUpload upload) throws IOException, InterruptedException;
    }

    /** Uploads a paged collection. Its last requests complete asynchronously. */
    void upload(String cache, byte[] key, CollectionSource source) throws IOException, InterruptedException {
        throwIfFailed();
        try {
            CollectionUpload upload = new CollectionUpload(new TransferClient(client, new Key(cache, key)));
            ExpiringValue value = source.writeTo(upload);
            StoredRoot root = StoredRoot.of(value.value());
            for (Page page : root.inlinePages()) {
                upload.add(page);
            }
            send(cache, key, root.totalBytes(), to -> upload.commit(root, value.expiresAtMillis()));
        } catch (IllegalArgumentException | DamagedCollectionException e) {
            reject(cache, key, String.valueOf(e.getMessage()));
        }
    }

    private static void copyPages(StoredRoot root, SavedPages pages, CollectionUpload upload)
            throws IOException, InterruptedException {
        PageWalk walk = root.walk();
        while (!walk.isDone()) {
            PageName name = walk.next(1).getFirst();
            byte[] content = pages.read(name);
            if (content == null) {
                throw new IllegalArgumentException(name + " is missing; restore another backup or point in time");
            }
            walk.visit(name, content);
            upload.add(new Page(name, content));
        }
    }

    private void send(
            String cache, byte[] key, long bytes, Function<AsyncCache<byte[], TypedValue>, CompletableFuture<?>> call)
            throws IOException, InterruptedException {
        int permits = (int) Math.min(MAX_IN_FLIGHT, 1 + bytes / BYTES_PER_PERMIT);
        throwIfFailed();
        availablePermits.acquire(permits);
        call.apply(caches.computeIfAbsent(
                        cache, name -> client.cache(name, Codec.bytes(), RAW).async()))
                .whenComplete((result, thrown) -> {
                    if (cause(thrown) instanceof InvalidRequestException reason) {
                        rejections.add(new Rejection(cache, key, String.valueOf(reason.getMessage())));
                    } else if (thrown == null) {
                        written.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, thrown);
                    }
                    availablePermits.release(permits);
                });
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
        while (!rejections.isEmpty()) {
            onRejected.accept(rejections.remove());
        }
        Throwable thrown = failure.get();
        if (thrown != null) {
            Throwable cause = cause(thrown);
            throw new IOException(
                    "failed to write an entry to the cluster: " + (cause == null ? thrown : cause).getMessage(),
                    thrown);
        }
    }
}
