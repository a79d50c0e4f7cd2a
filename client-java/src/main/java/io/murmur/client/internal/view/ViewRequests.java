package io.murmur.client.internal.view;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.NAME_KEY_IN_ERRORS;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.model.Checks.checkState;

import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.ClientScope;
import io.murmur.client.internal.cache.ComputeQueue;
import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.CallerExecutor;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.result.DataErrors;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.wire.MessageCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends the operations of one view, and waits for their results. Thread-safe. */
public final class ViewRequests {
    /** Keeps a change small enough to commit while other clients change the same collection. */
    private static final int MAX_PART_BYTES = 1 << 20;

    private static final int MAX_AWAITED_KEYS = 1 << 12;

    private final ClientScope scope;
    private final CacheRequests requests;
    private final Key key;
    private final DefaultRequestOptions readOptions;
    private final DefaultRequestOptions writeOptions;

    /** Runs the operations as part of a transaction; null outside of one. */
    private final @Nullable ViewTransaction transaction;

    public ViewRequests(ClientScope scope, CacheRequests requests, Key key, RequestOptions options) {
        this(scope, requests, key, options, null);
    }

    private ViewRequests(
            ClientScope scope,
            CacheRequests requests,
            Key key,
            RequestOptions options,
            @Nullable ViewTransaction transaction) {
        this.transaction = transaction;
        this.scope = scope;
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
        return new ViewRequests(scope, requests, key, options, transaction);
    }

    /** Returns requests that pass their operations to a transaction instead of sending them. */
    public ViewRequests redirectTo(ViewTransaction executor) {
        return new ViewRequests(scope, requests, key, readOptions, executor);
    }

    /** Returns the value that the transaction has read from a field; null if there is none, or no transaction. */
    byte @Nullable [] readInTransaction(byte[] field) {
        return transaction == null ? null : transaction.readValue(key, field);
    }

    /** Returns requests whose reads have the serial level of the changes. */
    ViewRequests withSerialReads() {
        return withOptions(writeOptions);
    }

    boolean isInTransaction() {
        return transaction != null;
    }

    /** Returns whether other requests are of the same client, and of no transaction unless these are too. */
    boolean canJoin(ViewRequests other) {
        return other.requests.router().equals(requests.router()) && (isInTransaction() || !other.isInTransaction());
    }

    /** Returns other requests that take part in the transaction of these. */
    ViewRequests join(ViewRequests other) {
        return other.redirectTo(Objects.requireNonNull(transaction));
    }

    /**
     * Runs a function with the requests of a view in its transaction. Without one, starts a transaction with the view's
     * serial level and timeout.
     */
    static <T> T atomically(InternalView view, Function<ViewRequests, T> function) {
        ViewRequests own = view.requests();
        if (own.isInTransaction()) {
            return function.apply(own);
        }
        RequestOptions options = RequestOptions.defaults()
                .consistency(new DefaultConsistencyLevel(Objects.requireNonNull(own.writeOptions.wireLevel())))
                .timeout(own.timeout());
        return own.scope
                .client()
                .transactionResult(
                        options, context -> function.apply(context.view(view).requests()));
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

    Duration timeout() {
        return requests.timeout(readOptions);
    }

    private long nowNanos() {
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

    /** Runs an operation that removes at most one element, and decodes it. */
    <T> Optional<T> take(Opcode type, Function<ViewElement, T> decode, long... parameters) {
        Optional<ViewElement> taken = elements(type, List.of(), parameters).findFirst();
        return afterChange(() -> taken.map(decode));
    }

    /**
     * Runs an operation that removes elements, and decodes them. An undecodable element is dropped, as by
     * {@link #take}.
     *
     * @param putBack the operation that then adds the other elements again, which the caller does not receive
     */
    <T> List<T> takeBatch(Opcode type, Opcode putBack, Function<ViewElement, T> decode, long... parameters) {
        List<ViewElement> taken =
                new ArrayList<>(execute(type, List.of(), parameters).elements());
        List<T> decoded = new ArrayList<>();
        try {
            taken.forEach(element -> decoded.add(afterChange(() -> decode.apply(element))));
            return Collections.unmodifiableList(decoded);
        } catch (InvalidRequestException undecodable) {
            taken.remove(decoded.size());
            try {
                if (!taken.isEmpty()) {
                    execute(putBack, taken);
                }
            } catch (MurmurException e) {
                undecodable.addSuppressed(e);
            }
            throw undecodable;
        }
    }

    /** Decodes the result of a change. A failure reports the change, unless a transaction has yet to commit it. */
    <T> T afterChange(Supplier<T> decoder) {
        return transaction == null ? DataErrors.afterChange(decoder) : decoder.get();
    }

    /**
     * Repeats an attempt to take elements until it returns some, or the time is up. Waits between the attempts, and also before the first if other clients are known to wait.
     *
     * @param await the long poll, whose first parameter is its duration, and whose last is the time already waited
     * @param otherParameters the remaining parameters of the long poll
     */
    <T> List<T> poll(Supplier<List<T>> attempt, Duration maxWait, Opcode await, long... otherParameters)
            throws InterruptedException {
        long waitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(maxWait, "maxWait")));
        checkState(
                transaction == null || waitNanos == 0,
                "a transaction cannot wait for an element; poll without waiting");
        long startNanos = nowNanos();
        boolean mayHaveElement =
                waitNanos == 0 || !scope.awaitedKeys().contains(key) || await(await, waitNanos, 0, otherParameters);
        while (!Thread.interrupted()) {
            List<T> taken = mayHaveElement ? attempt.get() : List.of();
            long waitedNanos = nowNanos() - startNanos;
            if (!taken.isEmpty() || waitedNanos >= waitNanos) {
                return taken;
            }
            mayHaveElement = await(await, waitNanos, waitedNanos, otherParameters);
        }
        throw new InterruptedException("interrupted while waiting at " + NameFormat.of(key));
    }

    /** Runs an optimistic update of a field on the calling thread; see {@link ComputeQueue}. */
    <T> T compute(byte[] field, Function<Optional<TypedValue>, ComputeQueue.Update<T>> function) {
        FieldTarget target = new FieldTarget(this, field);
        if (transaction != null) {
            // The commit detects conflicts, and conflicting transactions take turns there.
            while (true) {
                Optional<TypedValue> stored = target.readNow();
                ComputeQueue.Update<T> update = function.apply(stored);
                if (!update.isWrite() || target.writeNow(stored, update.value())) {
                    return update.result();
                }
            }
        }
        return observe(
                Opcode.MAP_EXCHANGE,
                () -> CallerExecutor.run(
                        caller -> scope.computeQueue().run(target, requests, writeOptions, function, caller)));
    }

    /** Sends an operation without waiting for it, and without notifying the observer. Not for transactions. */
    CompletableFuture<Elements> send(ViewOperation operation, DefaultRequestOptions options) {
        checkSize(operation.elements());
        return requests.send(call(operation, options)).thenApply(Elements.class::cast);
    }

    /** Splits elements into parts that each fit into one request. */
    static List<List<ViewElement>> split(List<ViewElement> elements) {
        List<List<ViewElement>> parts = new ArrayList<>();
        int start = 0;
        long bytes = 0;
        for (int i = 0; i < elements.size(); i++) {
            long size = ViewElement.totalBytes(elements.subList(i, i + 1));
            if (i - start == ViewOperation.MAX_ELEMENTS || (i > start && bytes + size > MAX_PART_BYTES)) {
                parts.add(elements.subList(start, i));
                start = i;
                bytes = 0;
            }
            bytes += size;
        }
        if (start < elements.size()) {
            parts.add(elements.subList(start, elements.size()));
        }
        return parts;
    }

    /** Iterates with an operation that takes and returns a cursor. */
    <T> Iterator<T> scan(Opcode type, Function<ViewElement, T> decode) {
        return scan(type, BatchSize.FOR_ITERATION, decode);
    }

    <T> Iterator<T> scan(Opcode type, int batchSize, Function<ViewElement, T> decode) {
        return new BatchIterator<>(
                (previous, count) -> execute(type, List.of(), count, previous == null ? 0 : previous.number()),
                batchSize,
                decode);
    }

    Elements execute(ViewOperation operation) {
        return execute(
                operation.type(),
                operation.elements(),
                operation.parameters().stream().mapToLong(Long::longValue).toArray());
    }

    Elements execute(Opcode type, List<ViewElement> elements, long... parameters) {
        if (transaction != null) {
            ViewOperation operation = ViewOperation.of(type, checkSize(elements), parameters);
            return transaction.execute(
                    new ClientRequest.View(0, 0, 0, key, operation, readOptions.wireTtl(), null, null));
        }
        return observe(type, () -> executeUnobserved(type, elements, parameters));
    }

    /** Returns whether a {@link CallCombiner} may be used. */
    boolean canCombine() {
        return transaction == null;
    }

    /** Runs a blocking action, and reports it to the request observer as one operation. */
    <T> T observe(Opcode type, Supplier<T> action) {
        requests.router().checkBlockingAllowed();
        if (type.isWrite()) {
            requests.checkWriteAllowed();
        }
        CompletableFuture<T> observed = requests.router()
                .observed(type.name().toLowerCase(Locale.ROOT), key.cache(), new CompletableFuture<>());
        try {
            T result = action.get();
            observed.complete(result);
            return result;
        } catch (Throwable e) {
            observed.completeExceptionally(e);
            throw e;
        }
    }

    /** Like {@link #execute}, within an action of {@link #observe}. */
    Elements executeUnobserved(Opcode type, List<ViewElement> elements, long... parameters) {
        ViewOperation operation = ViewOperation.of(type, checkSize(elements), parameters);
        Elements result = (Elements) Futures.await(
                requests.send(call(operation, type.isWrite() || type.isCombination() ? writeOptions : readOptions)));
        Set<Key> awaited = scope.awaitedKeys();
        if (type.isTake() && result.number() == 0) {
            awaited.remove(key);
        } else if (type.isTake() && awaited.add(key) && awaited.size() > MAX_AWAITED_KEYS) {
            awaited.clear();
        }
        return result;
    }

    /** Waits briefly, and returns whether there may be an element. Does not notify the request observer. */
    private boolean await(Opcode type, long waitNanos, long waitedNanos, long[] otherParameters)
            throws InterruptedException {
        requests.router().checkBlockingAllowed();
        long maxWaitMillis = TimeUnit.NANOSECONDS.toMillis(waitNanos - waitedNanos) + 1;
        long timeoutMillis = timeout().toMillis();
        // An attempt counts as late after a third of the timeout.
        long waitMillis = Math.min(Math.min(maxWaitMillis, ViewOperation.MAX_WAIT_MILLIS), timeoutMillis / 6);
        Consistency level =
                Consistency.SERIAL.equals(writeOptions.wireLevel()) ? Consistency.QUORUM : Consistency.LOCAL_QUORUM;
        long[] parameters = new long[type.parameterCount()];
        parameters[0] = waitMillis;
        System.arraycopy(otherParameters, 0, parameters, 1, otherParameters.length);
        parameters[parameters.length - 1] = TimeUnit.NANOSECONDS.toMillis(waitedNanos);
        PendingCall call = call(ViewOperation.of(type, List.of(), parameters), withLevel(level));
        return ((Elements) Futures.awaitInterruptibly(requests.send(call))).number() > 0;
    }

    private PendingCall call(ViewOperation operation, DefaultRequestOptions options) {
        Opcode type = operation.type();
        boolean isBatchPop = (type == Opcode.LIST_POP_FIRST || type == Opcode.SET_POP)
                && operation.parameters().get(0) > 1;
        boolean mayBeSlow = type.isAwait()
                || isBatchPop
                || type.isCombination()
                || ViewElement.totalBytes(operation.elements()) > MessageCodec.MAX_UNCHUNKED_BYTES;
        CallOptions callOptions = CallOptions.writeIf(type.isWrite())
                .with(NAME_KEY_IN_ERRORS)
                .withIf(mayBeSlow, BATCH)
                .withIf(type.isWrite() || type.isAwait(), SHARE_COORDINATOR);
        return requests.call(
                key,
                (id, epoch, deadline, origin) -> new ClientRequest.View(
                        id, epoch, deadline, key, operation, options.wireTtl(), requests.readLevel(options), origin),
                callOptions,
                options);
    }

    private static List<ViewElement> checkSize(List<ViewElement> elements) {
        long bytes = ViewElement.totalBytes(elements);
        if (elements.size() > ViewOperation.MAX_ELEMENTS || bytes > ViewOperation.MAX_BYTES) {
            throw CacheCodec.badRequest(
                    "a request takes at most " + ViewOperation.MAX_ELEMENTS + " elements and "
                            + Units.bytes(ViewOperation.MAX_BYTES) + ", but has " + elements.size() + " and "
                            + Units.exactBytes(bytes) + "; split it",
                    null);
        }
        return elements;
    }
}
