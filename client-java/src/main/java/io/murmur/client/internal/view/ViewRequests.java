package io.murmur.client.internal.view;

import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.wire.MessageCodec;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends the operations of one view, and waits for their results. Thread-safe. */
public final class ViewRequests {
    private final CacheRequests requests;
    private final Key key;
    private final DefaultRequestOptions readOptions;
    private final DefaultRequestOptions writeOptions;

    /** Runs the operations as part of a transaction; null outside of one. */
    private final @Nullable Function<ClientRequest.View, Elements> transaction;

    public ViewRequests(CacheRequests requests, Key key, RequestOptions options) {
        this(requests, key, options, null);
    }

    private ViewRequests(
            CacheRequests requests,
            Key key,
            RequestOptions options,
            @Nullable Function<ClientRequest.View, Elements> transaction) {
        this.transaction = transaction;
        this.requests = requests;
        this.key = key;
        this.readOptions = CacheOperation.VIEW.check(options);
        Consistency level = readOptions.wireLevel();
        this.writeOptions = level != null && level.isSerial() ? readOptions : withLevel(requests.serialLevel());
    }

    /** Returns {@code count}, or throws if one request cannot ask for that many elements. */
    static int checkCount(int count, int max) {
        if (count < 1 || count > max) {
            throw new IllegalArgumentException("the count must be from 1 to " + max + ", not " + count);
        }
        return count;
    }

    ViewRequests withOptions(RequestOptions options) {
        return new ViewRequests(requests, key, options, transaction);
    }

    /** Returns requests that pass their operations to a transaction instead of sending them. */
    public ViewRequests redirectTo(Function<ClientRequest.View, Elements> executor) {
        return new ViewRequests(requests, key, readOptions, executor);
    }

    /** Returns the requests of the view's cache. */
    public CacheRequests cache() {
        return requests;
    }

    private DefaultRequestOptions withLevel(Consistency level) {
        return DefaultRequestOptions.of(readOptions.consistency(new DefaultConsistencyLevel(level)));
    }

    public Key key() {
        return key;
    }

    long nowNanos() {
        return requests.clock().monotonicNanos();
    }

    /** Runs an operation, and returns the number in its result. */
    long number(Opcode type, List<ViewElement> elements, long... parameters) {
        return execute(type, elements, parameters).number();
    }

    /** Runs an operation, and returns the elements in its result. */
    Stream<ViewElement> elements(Opcode type, List<ViewElement> elements, long... parameters) {
        return execute(type, elements, parameters).elements().stream();
    }

    /** Iterates with an operation that takes and returns a cursor. */
    <T> Iterator<T> scan(Opcode type, Function<ViewElement, T> decode) {
        return new BatchIterator<>(
                (previous, count) -> execute(type, List.of(), count, previous == null ? 0 : previous.number()), decode);
    }

    Elements execute(Opcode type, List<ViewElement> elements, long... parameters) {
        if (transaction != null) {
            ViewOperation operation = ViewOperation.of(type, checkSize(elements), parameters);
            return transaction.apply(
                    new ClientRequest.View(0, 0, 0, key, operation, readOptions.wireTtl(), null, null));
        }
        return observe(type, () -> executeUnobserved(type, elements, parameters));
    }

    /** Returns whether a {@link CallCombiner} may be used. Older nodes do not report each call's outcome. */
    boolean canCombine() {
        Ring ring = requests.router().ring();
        return transaction == null && ring != null && ring.version() >= ClusterVersion.V5;
    }

    /** Runs a blocking action, and reports it to the request observer as one operation. */
    <T> T observe(Opcode type, Supplier<T> action) {
        requests.router().checkBlockingAllowed();
        CompletableFuture<T> observed = requests.router()
                .observed(type.name().toLowerCase(Locale.ROOT), key.cache(), new CompletableFuture<>());
        try {
            T result = action.get();
            observed.complete(result);
            return result;
        } catch (RuntimeException | Error e) {
            observed.completeExceptionally(e);
            throw e;
        }
    }

    /** Like {@link #execute}, within an action of {@link #observe}. */
    Elements executeUnobserved(Opcode type, List<ViewElement> elements, long... parameters) {
        ViewOperation operation = ViewOperation.of(type, checkSize(elements), parameters);
        return (Elements) Futures.await(requests.send(call(operation, type.isWrite() ? writeOptions : readOptions)));
    }

    /** Waits briefly, and returns whether the queue may have a message. Does not notify the request observer. */
    boolean awaitMessage(long maxWaitMillis, long visibilityMillis) throws InterruptedException {
        long timeoutMillis = requests.timeout(readOptions).toMillis();
        // An attempt counts as late after a third of the timeout.
        long waitMillis = Math.min(Math.min(maxWaitMillis, ViewOperation.MAX_WAIT_MILLIS), timeoutMillis / 6);
        Consistency level =
                Consistency.SERIAL.equals(writeOptions.wireLevel()) ? Consistency.QUORUM : Consistency.LOCAL_QUORUM;
        PendingCall call =
                call(ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), waitMillis, visibilityMillis), withLevel(level));
        return ((Elements) Futures.awaitInterruptibly(requests.send(call))).number() > 0;
    }

    private PendingCall call(ViewOperation operation, DefaultRequestOptions options) {
        Opcode type = operation.type();
        boolean mayBeSlow = type == Opcode.QUEUE_AWAIT
                || ViewElement.totalBytes(operation.elements()) > MessageCodec.MAX_UNCHUNKED_BYTES;
        PendingCall call = requests.call(
                key,
                (id, epoch, deadline, origin) -> new ClientRequest.View(
                        id, epoch, deadline, key, operation, options.wireTtl(), options.wireLevel(), origin),
                type.isWrite(),
                mayBeSlow,
                options);
        call.nameKeyInErrors();
        if (type.isWrite() || type == Opcode.QUEUE_AWAIT) {
            call.shareCoordinator();
        }
        return call;
    }

    private static List<ViewElement> checkSize(List<ViewElement> elements) {
        long bytes = ViewElement.totalBytes(elements);
        if (elements.size() > ViewOperation.MAX_ELEMENTS || bytes > ViewOperation.MAX_BYTES) {
            throw CacheCodec.badRequest(
                    "a request takes at most " + ViewOperation.MAX_ELEMENTS + " elements and " + ViewOperation.MAX_BYTES
                            + " bytes, but has " + elements.size() + " and " + bytes + "; split it",
                    null);
        }
        return elements;
    }
}
