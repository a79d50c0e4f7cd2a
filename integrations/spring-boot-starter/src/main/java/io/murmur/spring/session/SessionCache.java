package io.murmur.spring.session;

import io.murmur.client.AsyncCache;
import io.murmur.client.Cache;
import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the cache of the sessions, and creates the cache whenever it is missing. Thread-safe.
 *
 * <p>Without {@link AsyncExecutors}, each method blocks and returns a completed future, so that a whole chain of
 * futures runs on the caller's thread. In neither case does a callback run on the client's event loop.
 */
final class SessionCache {

    private static final Logger LOG = LoggerFactory.getLogger(SessionCache.class);

    /**
     * The threads of a cache whose methods do not block.
     *
     * @param callbacks completes the futures of asynchronous requests
     * @param blocking runs the requests that the client offers only as blocking methods
     */
    record AsyncExecutors(Executor callbacks, Executor blocking) {}

    private final MurmurClient client;
    private final Cache<String, byte[]> cache;
    private final @Nullable AsyncExecutors executors;

    /**
     * Selects the entries of one application.
     *
     * @param requestTimeout null for that of the client
     */
    record Settings(String name, String keyPrefix, @Nullable Duration requestTimeout) {}

    SessionCache(MurmurClient client, Settings settings, @Nullable AsyncExecutors executors) {
        String name = settings.name();
        Cache<String, byte[]> entries = client.cache(name, keys(settings.keyPrefix()), Codec.bytes());
        this.client = client;
        this.cache = settings.requestTimeout() == null ? entries : entries.withTimeout(settings.requestTimeout());
        this.executors = executors;
        try {
            // While the cluster is down, this fails after the request timeout, whereas creation would take 30 s.
            Optional<CacheDescription> existing = client.describeCache(name);
            if (existing.isEmpty()) {
                createCache();
            } else if (existing.get().eviction().isPresent()) {
                LOG.warn("the cache '{}' may evict sessions; run './murmur cache set {} --eviction none'", name, name);
            }
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            LOG.warn("cannot create the session cache '{}' yet; will retry on first use: {}", name, e.getMessage());
        }
    }

    private static Codec<String> keys(String prefix) {
        String head = prefix.isEmpty() || prefix.endsWith(":") ? prefix : prefix + ":";
        Codec<String> text = Codec.string();
        return head.isEmpty()
                ? text
                : Codec.of(
                        key -> text.encode(head + key),
                        bytes -> text.decode(bytes).substring(head.length()));
    }

    /** Waits for a future, and throws its failure without a wrapper. */
    static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    boolean isBlocking() {
        return executors == null;
    }

    /** Returns the options that order a read or a put with atomic operations, whatever the cache's defaults are. */
    RequestOptions quorum() {
        return RequestOptions.defaults()
                .consistency(
                        client.serialConsistency().equals(ConsistencyLevel.LOCAL_SERIAL)
                                ? ConsistencyLevel.LOCAL_QUORUM
                                : ConsistencyLevel.QUORUM);
    }

    /** Sends one request, in the form that suits the repository. */
    <T> CompletableFuture<T> call(
            Function<Cache<String, byte[]>, T> blocking,
            Function<AsyncCache<String, byte[]>, CompletableFuture<T>> async) {
        if (executors == null) {
            return callBlocking(blocking);
        }
        return async.apply(cache.async())
                .whenCompleteAsync((result, failure) -> {}, executors.callbacks())
                .exceptionallyCompose(failure -> failure.getCause() instanceof InvalidRequestException
                        ? callBlocking(blocking)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Runs blocking requests on a thread that may block. They are repeated if the cluster rejects one as invalid. */
    <T> CompletableFuture<T> callBlocking(Function<Cache<String, byte[]>, T> requests) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return requests.apply(cache);
                    } catch (InvalidRequestException e) {
                        // The request had no effect. If a missing cache was not the cause, it fails again.
                        createCache();
                        return requests.apply(cache);
                    }
                },
                executors == null ? Runnable::run : executors.blocking());
    }

    private void createCache() {
        client.createCacheIfAbsent(cache.name(), CacheOptions.defaults().noEviction());
    }
}
