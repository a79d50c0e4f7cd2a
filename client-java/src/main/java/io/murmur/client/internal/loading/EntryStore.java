package io.murmur.client.internal.loading;

import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.EntryVersion;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.LoadingCache;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.TypeNotAllowedException;
import io.murmur.client.UnauthorizedException;
import io.murmur.client.UnavailableException;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.result.DataErrors;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads, writes and decodes the entries of a loading cache, behind a {@link CircuitBreaker}. Thread-safe. */
final class EntryStore<V> {

    private static final Logger LOG = LoggerFactory.getLogger(LoadingCache.class);
    private static final long WARNING_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    private final InternalCache<byte[], TypedValue> entries;
    private final Cache<byte[], TypedValue> blocking;
    private final Codec<V> values;
    private final DefaultLoadingOptions options;
    private final CircuitBreaker circuitBreaker = new CircuitBreaker();
    private volatile long nextWarningNanos;

    EntryStore(InternalCache<?, V> cache, DefaultLoadingOptions options) {
        this.entries = cache.entries(Codec.bytes());
        this.blocking = entries.synchronous();
        this.values = cache.valueCodec();
        this.options = options;
        this.nextWarningNanos = nowNanos();
    }

    /** Returns the entries, for requests that bypass the circuit breaker. */
    InternalCache<byte[], TypedValue> entries() {
        return entries;
    }

    DefaultLoadingOptions options() {
        return options;
    }

    /** Sends a request through the circuit breaker, which fails fast during an outage. */
    <T> CompletableFuture<T> guarded(byte[] key, Supplier<CompletableFuture<T>> request) {
        return guarded(key, false, request);
    }

    /** Sends an atomic operation through the circuit breaker. A missing majority does not block plain requests. */
    <T> CompletableFuture<T> guardedAtomic(byte[] key, Supplier<CompletableFuture<T>> request) {
        return guarded(key, true, request);
    }

    private <T> CompletableFuture<T> guarded(byte[] key, boolean isAtomic, Supplier<CompletableFuture<T>> request) {
        try {
            circuitBreaker.throwIfOpen(nowNanos());
        } catch (MurmurException e) {
            return CompletableFuture.failedFuture(e);
        }
        return request.get().whenComplete((result, failure) -> {
            if (failure == null) {
                circuitBreaker.recordSuccess();
            } else if (Futures.unwrap(failure) instanceof MurmurException e
                    && !(isAtomic && e instanceof UnavailableException)) {
                circuitBreaker.recordFailure(e, key, nowNanos());
            }
        });
    }

    /** Reads a key and blocks. This is the hot path, so it adds no stage to the request's future. */
    ReadResult<TypedValue> read(byte[] key) {
        circuitBreaker.throwIfOpen(nowNanos());
        try {
            ReadResult<TypedValue> read = blocking.read(key, options.readOptions());
            circuitBreaker.recordSuccess();
            return read;
        } catch (MurmurException e) {
            circuitBreaker.recordFailure(e, key, nowNanos());
            throw e;
        }
    }

    /** Reads keys in batches, and returns a future for each key, in the same order. */
    List<CompletableFuture<ReadResult<TypedValue>>> readAll(List<byte[]> keys) {
        if (keys.size() <= 1) {
            // A single read fails over to another node sooner than a batch.
            return keys.stream()
                    .map(key -> guarded(key, () -> entries.read(key, options.readOptions())))
                    .toList();
        }
        try {
            circuitBreaker.throwIfOpen(nowNanos());
        } catch (MurmurException e) {
            return Collections.nCopies(keys.size(), CompletableFuture.failedFuture(e));
        }
        CompletableFuture<BatchResult<byte[], ReadResult<TypedValue>>> batch = entries.readAll(
                        keys, options.readOptions())
                .thenApply(result -> {
                    if (result.succeeded().isEmpty()) {
                        result.failed().forEach((key, e) -> circuitBreaker.recordFailure(e, key, nowNanos()));
                    } else {
                        circuitBreaker.recordSuccess();
                    }
                    return result;
                });
        return keys.stream()
                .map(key -> batch.thenApply(result -> resultOf(key, result)))
                .toList();
    }

    private static <T> T resultOf(byte[] key, BatchResult<byte[], T> batch) {
        MurmurException failure = batch.failed().get(key);
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(batch.succeeded().get(key));
    }

    /** Returns whether a request's failure is transient, and loading without the cluster is enabled. */
    boolean allowsUncachedLoad(Throwable failure) {
        return options.loadsWhenUnavailable()
                && Futures.unwrap(failure) instanceof MurmurException e
                && e.isTransient();
    }

    TypedValue encode(V value) {
        return TypedValue.string(values.encode(value));
    }

    /** Encodes a loaded value. The codec may keep the undecodable value that it replaces, for other clients. */
    TypedValue encode(V value, @Nullable ReadResult<TypedValue> undecodable) {
        TypedValue previous = undecodable == null ? null : undecodable.value().orElseThrow();
        return previous != null && previous.isString()
                ? TypedValue.string(completed(values.encodeReplacement(value, previous.bytes())))
                : encode(value);
    }

    /** Adds the properties that decoding gives a default, because the bytes would otherwise be a miss again. */
    private byte[] completed(byte[] bytes) {
        try {
            V decoded = values.decode(bytes);
            return values.isComplete(decoded, bytes) ? bytes : values.encode(decoded);
        } catch (Exception undecodable) {
            return bytes;
        }
    }

    /**
     * Returns whether an entry may be the only copy of a write, which no loaded value may replace. That is the case if
     * it does not expire, and write-behind has ever run for the cache.
     *
     * @param ifDenied the result for a user who is limited to some keys, and so cannot find out
     */
    CompletableFuture<Boolean> mayBeUnwritten(ReadResult<TypedValue> entry, boolean ifDenied) {
        if (entry.expiresAt().isPresent()) {
            return CompletableFuture.completedFuture(false);
        }
        Key group = ConsumerStateEntry.group(entries.name(), ConsumerStateEntry.WRITE_BEHIND_GROUP)
                .key();
        return entries.stored(RawCodec.ALL)
                .get(group)
                .thenApply(Optional::isPresent)
                .exceptionallyCompose(failure -> Futures.unwrap(failure) instanceof UnauthorizedException
                        ? CompletableFuture.completedFuture(ifDenied)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Returns the options for storing a loaded value. It expires no later than an undecodable one that it may keep. */
    RequestOptions writeOptions(@Nullable ReadResult<TypedValue> undecodable) {
        Instant end = undecodable == null ? null : undecodable.expiresAt().orElse(null);
        return end == null
                ? options.writeOptions()
                : options.writeOptions(Duration.ofMillis(
                        Math.max(1, end.toEpochMilli() - entries.clock().wallMillis())));
    }

    /**
     * Decodes an entry. Returns null for no entry, a lease, or a value that is undecodable or lacks a property.
     *
     * @throws InvalidRequestException if a class is not allowed. The value may be valid, so no load may replace it
     */
    @Nullable
    Found<V> decode(byte[] key, @Nullable TypedValue entry) {
        if (entry == null) {
            return null;
        }
        if (entry.isPlaceholder()) {
            return entry.kind() == TypedValue.Kind.LOAD_LEASE ? null : Found.nothing();
        }
        try {
            V value = values.decode(entry.bytes());
            return values.isComplete(value, entry.bytes()) ? new Found<>(Optional.of(value), entry.length()) : null;
        } catch (Exception e) {
            if (isRejectedClass(e)) {
                throw DataErrors.undecodable(entries.codec().key(key), "the value", e);
            }
            long now = nowNanos();
            if (now - nextWarningNanos >= 0) {
                nextWarningNanos = now + WARNING_PAUSE_NANOS;
                LOG.warn(
                        "{}; it counts as a miss",
                        DataErrors.describe(entries.codec().key(key), "a value of " + Units.bytes(entry.length()), e));
            }
            return null;
        }
    }

    /** Decodes a value even if it lacks a property. Returns null if it cannot be decoded. */
    @Nullable
    Found<V> decodeIncomplete(TypedValue entry) {
        try {
            return new Found<>(Optional.of(values.decode(entry.bytes())), entry.length());
        } catch (Exception undecodable) {
            return null;
        }
    }

    private static boolean isRejectedClass(@Nullable Throwable failure) {
        return failure != null && (failure instanceof TypeNotAllowedException || isRejectedClass(failure.getCause()));
    }

    /**
     * Stores a loader's result if the key still has the previous entry, and returns its version if it did.
     *
     * @param loaded the encoded value; null if the loader found none
     * @param expiry sets the TTL of that value
     */
    CompletableFuture<Optional<EntryVersion>> replace(
            byte[] key, TypedValue previous, @Nullable TypedValue loaded, RequestOptions expiry) {
        return guardedAtomic(key, () -> {
                    if (loaded != null) {
                        return entries.compareAndSet(key, previous, loaded, expiry);
                    }
                    return options.missTtl().isZero()
                            ? entries.compareAndDelete(key, previous)
                            : entries.compareAndSet(
                                    key,
                                    previous,
                                    TypedValue.CACHED_MISS,
                                    RequestOptions.defaults().ttl(options.missTtl()));
                })
                .thenApply(result -> result.applied() ? result.version() : Optional.empty());
    }

    private long nowNanos() {
        return entries.clock().monotonicNanos();
    }
}
