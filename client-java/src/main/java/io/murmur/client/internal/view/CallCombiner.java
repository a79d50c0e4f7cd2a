package io.murmur.client.internal.view;

import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.protocol.ViewOperation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Combines the calls that arrive while a request is in flight into the next request, like Kafka's producer. The changes
 * of one key wait for each other on the node anyway, and one request is much cheaper than many. A single caller never
 * waits. The first caller of each batch sends it, so no other thread is involved. Thread-safe.
 *
 * @param <C> the arguments of one call
 * @param <R> the result of one call
 */
final class CallCombiner<C, R> {

    /** Maximum size of a batch of several calls. */
    private static final int MAX_BYTES = 256 << 10;

    private final Function<List<C>, List<R>> sender;
    private final Duration maxWait;

    /** The newest batch, which accepts further calls if it is open. */
    private @Nullable Batch newest;

    /** Creates a combiner. {@code sender} runs one request for some calls, and returns their results in order. */
    CallCombiner(Function<List<C>, List<R>> sender) {
        this(sender, Duration.ofMillis(10));
    }

    /** Sets the longest wait for the previous request. It keeps a stalled one from delaying the timeouts of others. */
    CallCombiner(Function<List<C>, List<R>> sender, Duration maxWait) {
        this.sender = sender;
        this.maxWait = maxWait;
    }

    /** Runs a call that adds the given numbers of elements and bytes to a request, and waits for its result. */
    R call(C arguments, int elements, long bytes) {
        Batch previous;
        Batch batch;
        int index;
        synchronized (this) {
            previous = newest;
            batch = previous != null && previous.accepts(elements, bytes) ? previous : new Batch();
            index = batch.add(arguments, elements, bytes);
            newest = batch;
        }
        if (index == 0) {
            if (previous != null) {
                previous.awaitBriefly();
            }
            batch.send();
        }
        return batch.resultOf(index);
    }

    /** The calls of one request. The combiner's lock guards them until the batch is closed. */
    private final class Batch {
        private final List<C> calls = new ArrayList<>();
        private final CountDownLatch done = new CountDownLatch(1);

        /** The results or the failure. */
        private final CompletableFuture<List<R>> outcome = new CompletableFuture<>();

        private boolean isOpen = true;
        private int elementCount;
        private long byteCount;

        boolean accepts(int elements, long bytes) {
            return isOpen && elementCount + elements <= ViewOperation.MAX_ELEMENTS && byteCount + bytes <= MAX_BYTES;
        }

        int add(C arguments, int elements, long bytes) {
            elementCount += elements;
            byteCount += bytes;
            calls.add(arguments);
            return calls.size() - 1;
        }

        void awaitBriefly() {
            try {
                var unused = done.await(maxWait.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        void send() {
            synchronized (CallCombiner.this) {
                isOpen = false;
            }
            try {
                outcome.complete(sender.apply(calls));
            } catch (RuntimeException | Error e) {
                outcome.completeExceptionally(e);
            }
            done.countDown();
            synchronized (CallCombiner.this) {
                if (this.equals(newest)) {
                    newest = null;
                }
            }
        }

        /** Sends the call again on its own if the batch was invalid, because another call may be the cause. */
        R resultOf(int index) {
            Throwable failure = outcome.handle((results, thrown) -> thrown).join();
            if (failure == null) {
                return outcome.join().get(index);
            }
            if (calls.size() > 1
                    && failure instanceof InvalidRequestException invalid
                    && invalid.effect() == MurmurException.Effect.NONE) {
                return sender.apply(List.of(calls.get(index))).get(0);
            }
            if (failure instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) failure;
        }
    }
}
