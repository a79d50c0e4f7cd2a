package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.RequestTrace;
import io.murmur.client.internal.connection.CallOptions;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.result.DefaultRequestTrace;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.FutureLists;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates and submits the requests for one cache. Thread-safe. */
public final class CacheRequests {
    private static final CompletableFuture<List<TagGeneration>> NO_TAGS = CompletableFuture.completedFuture(List.of());

    private final String cacheName;
    private final Router router;
    private final Clock clock;
    private final Duration defaultTimeout;

    /** The default level of atomic operations. */
    private final Consistency serialLevel;

    /** Whether the requests belong to a blocking API, and therefore wait for capacity. */
    private final boolean isBlocking;

    /** Runs the steps that follow a reply, which include the application's codecs. */
    private final Executor replies;

    public CacheRequests(
            String cacheName,
            Router router,
            Clock clock,
            Duration defaultTimeout,
            Consistency serialLevel,
            boolean isBlocking,
            Executor replies) {
        this.cacheName = cacheName;
        this.router = router;
        this.clock = clock;
        this.defaultTimeout = defaultTimeout;
        this.serialLevel = serialLevel;
        this.isBlocking = isBlocking;
        this.replies = replies;
    }

    public String cacheName() {
        return cacheName;
    }

    public Router router() {
        return router;
    }

    public Clock clock() {
        return clock;
    }

    public Consistency serialLevel() {
        return serialLevel;
    }

    public boolean isBlocking() {
        return isBlocking;
    }

    public Executor replies() {
        return replies;
    }

    /** Creates the requests of the asynchronous API, whose replies are handled on the event loop. */
    public CacheRequests(
            String cacheName, Router router, Clock clock, Duration defaultTimeout, Consistency serialLevel) {
        this(cacheName, router, clock, defaultTimeout, serialLevel, false, Runnable::run);
    }

    /** Returns the requests of a blocking API, whose replies are handled on the given executor. */
    public CacheRequests blocking(Executor executor) {
        return new CacheRequests(cacheName, router, clock, defaultTimeout, serialLevel, true, executor);
    }

    public CacheRequests withDefaultTimeout(Duration timeout) {
        return new CacheRequests(cacheName, router, clock, timeout, serialLevel, isBlocking, replies);
    }

    /** Throws {@link IllegalStateException} inside the function of a transaction. */
    public void checkWriteAllowed() {
        router.transactionGuard().checkWriteAllowed(cacheName);
    }

    /** Creates a request without submitting it. Its timeout starts now. */
    public PendingCall call(
            Key key,
            PendingCall.RequestFactory requestFactory,
            CallOptions callOptions,
            DefaultRequestOptions options) {
        long deadline = clock.monotonicNanos() + timeout(options).toNanos();
        CallOptions all = callOptions.atLevel(options.wireLevel()).withIf(isBlocking, WAIT_FOR_CAPACITY);
        return new PendingCall(key, requestFactory, all, deadline);
    }

    /** Returns the options of an atomic operation, with the client's serial level unless they set a level. */
    public DefaultRequestOptions withSerialLevel(RequestOptions options) {
        DefaultRequestOptions given = DefaultRequestOptions.of(options);
        return given.wireLevel() != null
                ? given
                : DefaultRequestOptions.of(given.consistency(new DefaultConsistencyLevel(serialLevel)));
    }

    /** Returns the level to put in a read request, or null if the cache's level applies. */
    public @Nullable Consistency readLevel(DefaultRequestOptions options) {
        CacheSettings cache = cacheIfRegional(options);
        return cache == null ? options.wireLevel() : cache.readLevel(true);
    }

    /** Returns the level to put in a write request, or null if the cache's level applies. */
    @Nullable
    Consistency writeLevel(DefaultRequestOptions options) {
        CacheSettings cache = cacheIfRegional(options);
        return cache == null ? options.wireLevel() : cache.writeLevel(true);
    }

    /** Returns the cache's settings if a request has no level and this client uses LOCAL_SERIAL, or else null. */
    private @Nullable CacheSettings cacheIfRegional(DefaultRequestOptions options) {
        Ring ring = options.wireLevel() == null && serialLevel.equals(Consistency.LOCAL_SERIAL) ? router.ring() : null;
        return ring == null ? null : ring.cacheOrParent(cacheName);
    }

    public Duration timeout(DefaultRequestOptions options) {
        return options.timeout() == null ? defaultTimeout : options.timeout();
    }

    /** Returns the options for a further request of an operation, which must end by the operation's deadline. */
    public DefaultRequestOptions withDeadline(DefaultRequestOptions options, long deadlineNanos) {
        long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - clock.monotonicNanos());
        return DefaultRequestOptions.of(options.timeout(Duration.ofMillis(Math.max(1, remainingMillis))));
    }

    /**
     * Returns whether two operations have a similar time left. A shared request ends by the earlier deadline, so a much
     * shorter one could give the other operation an unknown outcome.
     */
    public boolean canShareRequest(long deadlineNanos, long otherDeadlineNanos) {
        long now = clock.monotonicNanos();
        return Math.abs(deadlineNanos - otherDeadlineNanos)
                <= Math.max(0, Math.min(deadlineNanos - now, otherDeadlineNanos - now));
    }

    /** Submits one of the several requests of an operation, without notifying the observer. */
    public CompletableFuture<Result> send(PendingCall call) {
        router.submit(call);
        return call.reply()
                .thenApplyAsync(CacheCodec::one, replies)
                .thenApply(one ->
                        CacheCodec.succeeded(one.result(), DefaultRequestTrace.of(one.trace(), router.ring()), call));
    }

    /** Fetches the generations of a write's tags in parallel. All attempts of the write must use the same result. */
    public CompletableFuture<List<TagGeneration>> acquireTags(DefaultRequestOptions options) {
        return acquireTags(options, options.wireTtl());
    }

    /** Like {@link #acquireTags(DefaultRequestOptions)}, for a write with another TTL than that of the options. */
    CompletableFuture<List<TagGeneration>> acquireTags(DefaultRequestOptions options, long wireTtl) {
        if (options.tagNames().isEmpty()) {
            return NO_TAGS;
        }
        return FutureLists.allAsList(options.tagNames().stream()
                .map(tag -> acquireTag(tag, options, wireTtl))
                .toList());
    }

    private CompletableFuture<TagGeneration> acquireTag(String tag, DefaultRequestOptions options, long wireTtl) {
        // Prefer the first replica, so that concurrent writers of a new tag share one Paxos round.
        PendingCall call = call(
                TagRecord.key(cacheName, tag),
                (id, epoch, deadline, origin) ->
                        new ClientRequest.AcquireTag(id, epoch, deadline, cacheName, tag, wireTtl, writeLevel(options)),
                READ.with(BATCH),
                options);
        return send(call)
                .thenApply(CacheCodec::changed)
                .thenApply(
                        record -> new TagGeneration(tag, TagRecord.generation(Objects.requireNonNull(record.value()))));
    }

    /** Sends one step of a page transfer, and returns its reply. Only the command line uses it. */
    public CompletableFuture<byte[]> transfer(
            Key key, ClientRequest.TransferStep step, byte[] body, RequestOptions given) {
        DefaultRequestOptions options = withSerialLevel(given);
        boolean isLocal = Consistency.LOCAL_SERIAL.equals(options.wireLevel());
        PendingCall.RequestFactory request = (id, epoch, deadline, origin) ->
                new ClientRequest.Transfer(id, epoch, deadline, key, step, body, isLocal);
        PendingCall call = call(key, request, WRITE.withIf(step.isUpload(), BATCH.with(RETRY_UNTIL_DEADLINE)), options);
        return submit(
                "transfer",
                () -> call,
                (result, trace) -> Objects.requireNonNull(
                                CacheCodec.changed(result).value())
                        .bytes());
    }

    /** Converts a wire result to the caller's result, or throws a {@link MurmurException}. */
    public interface ResultMapper<T> {
        T of(Result result, @Nullable RequestTrace trace);
    }

    public <T> CompletableFuture<T> submit(
            String operation, Supplier<PendingCall> callFactory, ResultMapper<T> mapper) {
        CompletableFuture<T> future = router.observed(operation, cacheName, new CompletableFuture<>());
        PendingCall call;
        try {
            call = callFactory.get();
        } catch (MurmurException e) {
            future.completeExceptionally(e);
            return future;
        }
        call.reply()
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (failure == null) {
                                try {
                                    ClientReply.One one = CacheCodec.one(reply);
                                    RequestTrace trace = DefaultRequestTrace.of(one.trace(), router.ring());
                                    future.complete(mapper.of(CacheCodec.succeeded(one.result(), trace, call), trace));
                                } catch (Throwable e) {
                                    // A codec may throw anything, and the future must still complete.
                                    future.completeExceptionally(e);
                                }
                            } else {
                                future.completeExceptionally(failure);
                            }
                        },
                        replies);
        router.submit(call);
        return future;
    }
}
