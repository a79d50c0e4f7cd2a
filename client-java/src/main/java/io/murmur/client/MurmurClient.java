package io.murmur.client;

import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.client.internal.cache.CacheNames;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client for a Murmur cluster. It uses one multiplexed connection per node and one event loop thread. Thread-safe:
 * create one instance and share it.
 *
 * <pre>{@code
 * try (MurmurClient client = MurmurClient.builder().seed("127.0.0.1:7101").build()) {
 *     Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
 *     cache.put("greeting", "hello");
 *     String greeting = cache.get("greeting").orElseThrow();
 * }
 * }</pre>
 */
public interface MurmurClient extends AutoCloseable {

    /** Returns a new builder with the default settings. */
    static Builder builder() {
        return new DefaultClientBuilder();
    }

    /**
     * Converts any string to a valid cache name. A valid name is returned unchanged; any other becomes a sanitized
     * prefix followed by a hash of the whole string.
     */
    static String sanitizeCacheName(String name) {
        return CacheNames.sanitize(name);
    }

    /**
     * Returns a lightweight handle to a cache, without contacting the cluster. The cache must be defined in the node
     * configuration or created with {@link #createCache}.
     *
     * @param name 1 to 64 characters from {@code a-z A-Z 0-9 . _ -}
     * @throws IllegalArgumentException if the name is invalid
     */
    <K, V> Cache<K, V> cache(String name, Codec<K> keyCodec, Codec<V> valueCodec);

    /** Returns the default level of atomic operations; see {@link Builder#serialConsistency}. */
    ConsistencyLevel serialConsistency();

    /**
     * Runs a function as one transaction, with the default options.
     *
     * @throws MurmurException if the transaction fails
     * @see #transactionResult(RequestOptions, Function)
     */
    default void transaction(Consumer<TransactionContext> function) {
        transaction(RequestOptions.defaults(), function);
    }

    /**
     * Runs a function as one transaction.
     *
     * @throws MurmurException if the transaction fails
     * @see #transactionResult(RequestOptions, Function)
     */
    default void transaction(RequestOptions options, Consumer<TransactionContext> function) {
        Objects.requireNonNull(function, "function");
        transactionResult(options, context -> {
            function.accept(context);
            return true;
        });
    }

    /**
     * Runs a function as one transaction, and returns its result. Uses the default options.
     *
     * @throws MurmurException if the transaction fails
     * @see #transactionResult(RequestOptions, Function)
     */
    default <T extends @Nullable Object> T transactionResult(Function<TransactionContext, T> function) {
        return transactionResult(RequestOptions.defaults(), function);
    }

    /**
     * Runs a function as one transaction, and returns its result. The operations on its {@link TransactionContext} are
     * strictly serializable: they take effect together, at one instant before this method returns. They are applied
     * exactly once, even if a node fails during the commit.
     *
     * <p>The function runs on the calling thread. It runs again if another writer has changed something that it has
     * read, so it should have no side effects. A run that is discarded may have seen values of different moments. If
     * the function throws an exception, nothing changes. The exception is rethrown if the run has seen a consistent
     * state; otherwise the function runs again.
     *
     * <p>After three conflicts, the keys stay locked during the next run, so that other writers cannot starve the
     * transaction. The locks expire after a third of the remaining time, or after 5 s if that is shorter.
     *
     * <p>Transactions of this client that conflict wait in a queue, and share commits. The timeout applies to each
     * request of the first run. Waits and further runs end when it has passed since the start of this call, with a
     * {@link RequestTimeoutException}.
     * The {@linkplain MurmurException#effect effect} of a failure is unknown only if
     * the commit was sent, and no node could report its outcome within the timeout.
     *
     * @param options may set a serial level and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws IllegalStateException inside another transaction of this client, on the client's event loop, or if the
     *     function writes to a cache, view or topic of this client without using the context
     * @throws MurmurException if the transaction fails
     */
    <T extends @Nullable Object> T transactionResult(RequestOptions options, Function<TransactionContext, T> function);

    /** Returns a lock like {@link #lock(String, LockOptions)}, with a lease of 30 s that is renewed automatically. */
    default FencedLock lock(String name) {
        return lock(name, LockOptions.defaults());
    }

    /**
     * Returns a lightweight handle to a lock, without contacting the cluster. A thread can re-enter and release the
     * lock through any handle of this client. Locks, semaphores and rate limiters have separate names. They need no
     * set-up, and no cache setting affects them.
     *
     * @throws IllegalArgumentException if the name is empty, or too long for a key (64 KiB)
     */
    FencedLock lock(String name, LockOptions options);

    /** Returns a read-write lock like {@link #readWriteLock(String, LockOptions)}, with the default options. */
    default FencedReadWriteLock readWriteLock(String name) {
        return readWriteLock(name, LockOptions.defaults());
    }

    /**
     * Returns a lightweight handle to a read-write lock, without contacting the cluster. It is independent of the
     * {@linkplain #lock(String, LockOptions) lock} with the same name.
     *
     * @throws IllegalArgumentException if the name is empty or too long
     */
    FencedReadWriteLock readWriteLock(String name, LockOptions options);

    /** Returns a semaphore like {@link #semaphore(String, int, LockOptions)}, with the default options. */
    default LeasedSemaphore semaphore(String name, int permits) {
        return semaphore(name, permits, LockOptions.defaults());
    }

    /**
     * Returns a lightweight handle to a semaphore, without contacting the cluster.
     *
     * @param permits the total number of permits, at least 1
     * @throws IllegalArgumentException if the name is empty or too long, or {@code permits} is out of range
     */
    LeasedSemaphore semaphore(String name, int permits, LockOptions options);

    /**
     * Returns a lightweight handle to a rate limiter, without contacting the cluster. The given rate applies
     * unless {@link RateLimiter#setRate} has overridden it.
     *
     * @param permits the size of the bucket, at least 1
     * @param period the time in which an empty bucket refills, from 1 ms to 366 days
     * @throws IllegalArgumentException if the name is empty or too long, or another argument is out of range
     */
    RateLimiter rateLimiter(String name, int permits, Duration period);

    /**
     * Returns a lightweight handle to a channel of Redis' {@code PUBLISH} and {@code SUBSCRIBE}, without contacting the
     * cluster. A topic needs no set-up and no permission, and belongs to no cache.
     *
     * @throws IllegalArgumentException if the name exceeds 1 MiB in UTF-8
     */
    <M> Topic<M> topic(String name, Codec<M> codec);

    /**
     * Returns a topic like {@link #topic}, for a channel of Redis' {@code SPUBLISH} and {@code SSUBSCRIBE}. These
     * channels have separate names, and match no pattern. Use it only to communicate with such Redis clients: it is not
     * faster.
     */
    <M> Topic<M> shardedTopic(String name, Codec<M> codec);

    /**
     * Returns a lightweight handle to all topics whose names match a pattern, as in Redis' {@code PSUBSCRIBE}.
     *
     * @param pattern a glob with {@code *}, {@code ?}, {@code [a-z]} and backslash escapes
     * @throws IllegalArgumentException if the pattern exceeds 1,024 bytes in UTF-8
     */
    <M> Subscribable<M> topics(String pattern, Codec<M> codec);

    /**
     * Returns a handle like {@link #topics} for the Redis keyspace notifications of a cache. Enable them with
     * {@link CacheOptions#keyspaceEvents}. As with Redis clients, a user without the {@code read} permission on the
     * cache receives none. Other topics receive the notifications of the nodes' {@code resp.cache}.
     *
     * @param pattern a pattern such as {@code __keyevent@0__:expired} or {@code __keyspace@0__:user:*}
     * @param codec decodes the key in a {@code keyevent} notification, or the event's name in a {@code keyspace} one
     * @throws IllegalArgumentException if the cache name is invalid, or the pattern exceeds 1,024 bytes in UTF-8
     */
    <M> Subscribable<M> keyspaceNotifications(String cache, String pattern, Codec<M> codec);

    /**
     * Creates a cache durably in the whole cluster. Blocks until every node that responds within 5 s knows the cache.
     * Does nothing if the cache exists with the same settings, and fails with {@link InvalidRequestException} if its
     * settings differ.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     * @throws MurmurException if the request fails, or takes more than 30 s
     */
    void createCache(String name, CacheOptions options);

    /**
     * Creates a cache like {@link #createCache}, but accepts an existing cache regardless of its settings. In that case
     * the user does not need the {@code admin} permission.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     * @throws MurmurException if the request fails, or takes more than 30 s
     */
    void createCacheIfAbsent(String name, CacheOptions options);

    /**
     * Changes a cache's settings. After a size limit is lowered, excess values are evicted within seconds.
     *
     * <p>A new {@linkplain CacheOptions#replicas number of replicas} must be the only change, and needs all nodes to be
     * up. This method returns once the nodes have started to copy the data. {@link #describeCache} reports the new
     * number when they have finished. A number with which the cache would no longer tolerate the failure of a node,
     * zone or region is rejected; an operator can set it with {@code murmur ring replicas --accept-risk}.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     * @throws MurmurException if the request fails, or takes more than 30 s
     */
    void alterCache(String name, CacheOptions options);

    /**
     * Drops a cache with all its entries, and returns whether it existed. Caches defined in the node configuration
     * cannot be dropped.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     * @throws MurmurException if the request fails, or takes more than 30 s
     */
    boolean dropCache(String name);

    /**
     * Lists all caches with their settings. Caches defined in the node configuration come first.
     *
     * @throws MurmurException if the request fails
     */
    List<CacheDescription> listCaches();

    /**
     * Fetches a cache's settings; empty if the cache does not exist.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     * @throws MurmurException if the request fails
     */
    Optional<CacheDescription> describeCache(String name);

    /**
     * Returns the nodes that this client currently knows, as a map from name to address.
     *
     * @throws IllegalStateException if the client has not reached any node yet
     */
    Map<String, String> nodes();

    /** Returns the number of nodes that this client is currently connected to. */
    int connectedNodeCount();

    /** Returns the number of retries since this client was created. */
    long retryCount();

    /**
     * Closes all connections. In-flight and later operations fail. Blocks until that is done, unless it is called on
     * an event loop. Does not shut down a {@linkplain Builder#eventLoopGroup shared group}. Idempotent.
     *
     * <p>Held locks and permits are reported as lost, and left to expire. Subscriptions end, and running listeners are
     * interrupted.
     */
    @Override
    void close();

    /** Configures and creates a {@link MurmurClient}. Not thread-safe. */
    interface Builder {

        /**
         * Adds a node from which to discover the cluster, as {@code host:port}. Use the node's {@code port} setting
         * (7101 by default), not its Redis or HTTP port. Add several seeds, in case one is down.
         *
         * @throws IllegalArgumentException if the address is malformed
         */
        Builder seed(String address);

        /**
         * Sets the timeout for opening a connection, from 1 ms to 30 minutes. The default is 500 ms.
         *
         * @throws IllegalArgumentException if the argument is out of range
         */
        Builder connectTimeout(Duration timeout);

        /**
         * Sets the default timeout of an operation including its retries, from 1 ms to 30 minutes. The default is 5 s.
         *
         * @throws IllegalArgumentException if the argument is out of range
         */
        Builder requestTimeout(Duration timeout);

        /**
         * Sets how long {@link #build()} waits for the first node, from 1 ms to 30 minutes. The default is 10 s.
         *
         * @throws IllegalArgumentException if the argument is out of range
         */
        Builder startTimeout(Duration timeout);

        /**
         * Makes {@link #build()} return without waiting for a node. Operations then wait for a connection until they
         * time out.
         */
        Builder connectInBackground();

        /**
         * Sets the maximum number of in-flight requests, at least 1. The default is 8,192. Further requests of an
         * {@link AsyncCache} fail immediately with {@link OverloadedException}. Others wait until their deadline,
         * unless they renew or release a lock or semaphore.
         *
         * @throws IllegalArgumentException if the argument is out of range
         */
        Builder maxInFlight(int requests);

        /**
         * Sets the name that identifies this client in the nodes' logs; at most 255 bytes in UTF-8.
         *
         * @throws IllegalArgumentException if the name is too long
         */
        Builder clientName(String name);

        /**
         * Adds an observer that is notified of each operation. See {@link io.murmur.client.telemetry} for
         * implementations.
         */
        Builder observer(RequestObserver observer);

        /**
         * Sets the zone that this client runs in. Replicas in that zone are preferred. By default, the client measures
         * the round-trip time to each zone of its region, and prefers the nearest. It also does so, and logs a warning,
         * if no node is in the given zone.
         */
        Builder zone(String zone);

        /**
         * Sets the region that this client runs in. The default is the region of the {@link #zone}, or else of the
         * first seed. Requests go to another region only if this one does not respond, and never at
         * {@link ConsistencyLevel#LOCAL_SERIAL}.
         */
        Builder region(String region);

        /**
         * Sets the default level of atomic operations, including those of loading caches. The default is
         * {@link ConsistencyLevel#SERIAL}, which locks, semaphores, rate limiters and consumer groups always use. With
         * {@link ConsistencyLevel#LOCAL_SERIAL}, reads and writes also stay in the region, unless the cache or the
         * request sets their level.
         *
         * @throws IllegalArgumentException if the level is neither SERIAL nor LOCAL_SERIAL
         */
        Builder serialConsistency(ConsistencyLevel level);

        /**
         * Calls {@link #tls(SSLContext)} with the JDK's default context, which the {@code javax.net.ssl} system
         * properties configure.
         *
         * @throws IllegalStateException if the default context cannot be created
         */
        Builder tls();

        /**
         * Enables TLS with host name verification, trusting only the given certificate authorities. The client reloads
         * the file within seconds if it changes, and then replaces the connections that a removed authority has
         * authenticated. If the changed file is invalid, the client logs an error and keeps the previous authorities.
         *
         * @param trust a PEM file of CA certificates
         * @throws IllegalArgumentException if the file cannot be read or contains no certificate
         */
        Builder tls(Path trust);

        /**
         * Enables TLS 1.3 with host name verification, using the context's trusted certificate authorities and its
         * client certificate, if it has one. A certificate does not replace credentials. The context's key and trust
         * managers run on the event loop. A custom {@link javax.net.ssl.X509ExtendedTrustManager} must verify the host
         * name itself, or delegate to the JDK's.
         *
         * @throws IllegalStateException if the context is not initialized
         */
        Builder tls(SSLContext context);

        /**
         * Authenticates with a user name and a password. Requires {@linkplain #tls(Path) TLS}.
         *
         * @param user the user's name, 1 to 64 bytes in UTF-8
         * @param password 1 to 512 bytes in UTF-8
         * @throws IllegalArgumentException if a length is out of range
         */
        Builder credentials(String user, String password);

        /**
         * Asks a provider for the credentials of each new connection. Replaces earlier credentials or a token. Requires
         * {@linkplain #tls(Path) TLS}.
         */
        Builder credentials(CredentialsProvider provider);

        /**
         * Authenticates with a token. Requires {@linkplain #tls(Path) TLS}.
         *
         * @param token 1 to 512 bytes in UTF-8
         * @throws IllegalArgumentException if the length is out of range
         */
        Builder token(String token);

        /**
         * Runs the client on one loop of the application's group, instead of starting a thread. Blocking methods,
         * including {@link #build}, then throw {@link IllegalStateException} on every loop of the group. Closing the
         * client does not shut the group down; shutting the group down closes the client.
         *
         * @param group a running NIO or epoll group; otherwise {@link #build} throws {@link IllegalArgumentException}
         */
        Builder eventLoopGroup(EventLoopGroup group);

        /**
         * Creates the client, connects to the seeds and discovers the cluster.
         *
         * @throws ConnectionException if no seed responds in time; the message gives the reason for each seed
         * @throws AuthenticationException if the credentials are missing or rejected
         * @throws IllegalArgumentException if no seed was added, or there are credentials but no TLS
         */
        MurmurClient build();
    }
}
