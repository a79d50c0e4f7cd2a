package io.murmur.client.internal.cache;

import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code compute} and {@code merge} as a SERIAL read followed by a conditional write. The write expects the
 * bytes that were read, so the codec need not encode equal values identically. Only a write whose condition failed is
 * repeated: after an unknown outcome, that could apply the function twice. Thread-safe.
 */
public final class ComputeOperations<K, V> {

    /** The maximum backoff starts at 2 ms and doubles with each conflict, up to 64 ms. */
    private static final int MAX_BACKOFF_EXPONENT = 6;

    /** No write starts in the last tenth of the timeout, where it would probably have an unknown outcome. */
    private static final int RESERVE_DIVISOR = 10;

    private final CacheRequests requests;
    private final CacheCodec<K, V> codec;
    private final AtomicOperations<K, V> atomics;

    /** The latest operation on each key. Operations wait for their predecessor, with which they would only conflict. */
    private final Map<Key, CompletableFuture<?>> latest = new ConcurrentHashMap<>();

    public ComputeOperations(CacheRequests requests, CacheCodec<K, V> codec, AtomicOperations<K, V> atomics) {
        this.requests = requests;
        this.codec = codec;
        this.atomics = atomics;
    }

    /**
     * Replaces a key's value with the result of a function.
     *
     * @param executor runs the function and the value codec
     */
    public CompletableFuture<Optional<V>> compute(
            String operation,
            K key,
            UnaryOperator<Optional<V>> function,
            DefaultRequestOptions options,
            Executor executor) {
        CompletableFuture<Optional<V>> future =
                requests.router().observed(operation, requests.cacheName(), new CompletableFuture<>());
        try {
            new Computation(key, function, options, executor, future).enqueue();
        } catch (MurmurException e) {
            future.completeExceptionally(e);
        }
        return future;
    }

    /** The state of one operation. Its steps run one after another. */
    private final class Computation {
        private final K name;
        private final Key key;
        private final UnaryOperator<Optional<V>> function;
        private final DefaultRequestOptions options;
        private final Executor executor;
        private final CompletableFuture<Optional<V>> future;
        private final long timeoutNanos;
        private final long deadlineNanos;
        private int conflicts;

        Computation(
                K name,
                UnaryOperator<Optional<V>> function,
                DefaultRequestOptions options,
                Executor executor,
                CompletableFuture<Optional<V>> future) {
            this.name = name;
            this.key = codec.key(name);
            this.function = function;
            this.options = options;
            this.executor = executor;
            this.future = future;
            this.timeoutNanos = requests.timeout(options).toNanos();
            this.deadlineNanos = requests.clock().monotonicNanos() + timeoutNanos;
        }

        void enqueue() {
            CompletableFuture<?> predecessor = latest.put(key, future);
            future.whenComplete((result, failure) -> latest.remove(key, future));
            if (predecessor == null) {
                attempt();
            } else {
                // Start in a new task, or a long queue of operations that fail immediately would overflow the stack.
                predecessor
                        .copy()
                        .orTimeout(timeoutNanos, TimeUnit.NANOSECONDS)
                        .whenComplete((result, failure) -> attemptAfter(0));
            }
        }

        private void attemptAfter(long delayNanos) {
            CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(this::attempt);
        }

        private void attempt() {
            // Leave time for the read. Otherwise, in an overloaded queue, every operation would read and none would
            // write.
            if (failIfOutOfTime(2 * timeoutNanos / RESERVE_DIVISOR)) {
                return;
            }
            DefaultRequestOptions serial = requests.withSerialLevel(options);
            Futures.forwardFailure(
                    requests.send(requests.call(
                                    key,
                                    (id, epoch, deadline, origin) -> new ClientRequest.Get(
                                            id, epoch, deadline, key, serial.wireLevel(), options.isTraced()),
                                    false,
                                    false,
                                    requests.withDeadline(serial, deadlineNanos)))
                            .thenAcceptAsync(result -> update(CacheCodec.cell(result)), executor),
                    future);
        }

        private void update(Cell.@Nullable Live cell) {
            TypedValue stored = cell == null ? null : cell.value();
            // The function may modify its argument, which is the array itself with Codec.bytes().
            Optional<V> before = codec.visibleValue(
                    name,
                    stored == null ? null : stored.withBytes(stored.bytes().clone()));
            Optional<V> after = function.apply(before);
            if (after.isPresent()) {
                TypedValue value = codec.replacement(after.get(), stored);
                write(
                        stored == null
                                ? new AtomicOperation.PutIfAbsent(value, options.wireTtl())
                                : AtomicOperations.checkedCompareAndSet(stored, value, options),
                        after);
            } else if (stored != null && before.isPresent()) {
                write(new AtomicOperation.CompareAndRemove(stored), after);
            } else {
                future.complete(after);
            }
        }

        private void write(AtomicOperation operation, Optional<V> value) {
            if (failIfOutOfTime(timeoutNanos / RESERVE_DIVISOR)) {
                return;
            }
            Futures.forwardFailure(
                    requests.send(atomics.call(key, operation, requests.withDeadline(options, deadlineNanos)))
                            .thenAccept(result -> {
                                if (CacheCodec.changed(result).applied()) {
                                    future.complete(value);
                                } else {
                                    backOff();
                                }
                            }),
                    future);
        }

        private void backOff() {
            conflicts++;
            long maxNanos = TimeUnit.MILLISECONDS.toNanos(1L << Math.min(conflicts, MAX_BACKOFF_EXPONENT));
            attemptAfter(ThreadLocalRandom.current().nextLong(Math.min(maxNanos, timeoutNanos / RESERVE_DIVISOR)));
        }

        private boolean failIfOutOfTime(long reserveNanos) {
            boolean isOutOfTime = deadlineNanos - requests.clock().monotonicNanos() < reserveNanos;
            if (isOutOfTime) {
                future.completeExceptionally(new RequestTimeoutException(
                        "timeout: the key was not updated (conflicts with other writers: " + conflicts
                                + "); raise the timeout, or reduce concurrent updates of this key",
                        0,
                        0,
                        Effect.NONE));
            }
            return isOutOfTime;
        }
    }
}
