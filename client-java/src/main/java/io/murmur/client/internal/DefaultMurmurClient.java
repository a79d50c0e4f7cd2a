package io.murmur.client.internal;

import io.murmur.client.Cache;
import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.FencedLock;
import io.murmur.client.FencedReadWriteLock;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LockOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RateLimiter;
import io.murmur.client.RequestOptions;
import io.murmur.client.Subscribable;
import io.murmur.client.Topic;
import io.murmur.client.TransactionContext;
import io.murmur.client.internal.cache.AdminOperations;
import io.murmur.client.internal.cache.CacheNames;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.ClientScope;
import io.murmur.client.internal.cache.CommitSessions;
import io.murmur.client.internal.cache.ComputeQueue;
import io.murmur.client.internal.codec.RememberingCodec;
import io.murmur.client.internal.connection.ClientLoop;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.lock.ClientPermits;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.topic.ClientTopics;
import io.murmur.client.internal.transaction.TransactionRunner;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest.ManageCache.Action;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements {@link MurmurClient}. */
public final class DefaultMurmurClient implements MurmurClient {

    private final ClientLoop loop;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final ClientScope scope =
            new ClientScope(this, new ComputeQueue(), new CommitSessions(), ConcurrentHashMap.newKeySet());
    private final Router router;
    private final AdminOperations admin;
    private final ClientTopics topics;
    private final ClientPermits clientPermits;
    private final TransactionRunner transactions;
    private final Clock clock;
    private final Duration requestTimeout;
    private final Consistency serialLevel;

    DefaultMurmurClient(ClientLoop loop, Router router, Clock clock, Duration requestTimeout, Consistency serialLevel) {
        this.loop = loop;
        this.router = router;
        this.admin = new AdminOperations(router, clock, requestTimeout);
        this.topics = new ClientTopics(router, clock, requestTimeout);
        this.clientPermits = new ClientPermits(router, clock, requestTimeout);
        this.transactions = new TransactionRunner(router, clock, requestTimeout, serialLevel);
        this.clock = clock;
        this.requestTimeout = requestTimeout;
        this.serialLevel = serialLevel;
    }

    @Override
    public ConsistencyLevel serialConsistency() {
        return new DefaultConsistencyLevel(serialLevel);
    }

    @Override
    public <K, V> Cache<K, V> cache(String name, Codec<K> keyCodec, Codec<V> valueCodec) {
        Objects.requireNonNull(keyCodec, "keyCodec");
        Objects.requireNonNull(valueCodec, "valueCodec");
        CacheRequests requests = new CacheRequests(CacheNames.check(name), router, clock, requestTimeout, serialLevel);
        return new DefaultAsyncCache<>(scope, requests, RememberingCodec.ofNames(keyCodec, name), valueCodec)
                .synchronous();
    }

    @Override
    public <T extends @Nullable Object> T transactionResult(
            RequestOptions options, Function<TransactionContext, T> function) {
        return transactions.run(options, Objects.requireNonNull(function, "function"));
    }

    @Override
    public FencedLock lock(String name, LockOptions options) {
        return clientPermits.lock(name, options);
    }

    @Override
    public FencedReadWriteLock readWriteLock(String name, LockOptions options) {
        return clientPermits.readWriteLock(name, options);
    }

    @Override
    public LeasedSemaphore semaphore(String name, int permits, LockOptions options) {
        return clientPermits.semaphore(name, permits, options);
    }

    @Override
    public RateLimiter rateLimiter(String name, int permits, Duration period) {
        return clientPermits.rateLimiter(name, permits, period);
    }

    @Override
    public <M> Topic<M> topic(String name, Codec<M> codec) {
        return topics.topic(name, false, codec);
    }

    @Override
    public <M> Topic<M> shardedTopic(String name, Codec<M> codec) {
        return topics.topic(name, true, codec);
    }

    @Override
    public <M> Subscribable<M> topics(String pattern, Codec<M> codec) {
        return topics.pattern(pattern, "", codec);
    }

    @Override
    public <M> Subscribable<M> keyspaceNotifications(String cache, String pattern, Codec<M> codec) {
        return topics.pattern(pattern, CacheNames.check(cache), codec);
    }

    @Override
    public void createCache(String name, CacheOptions options) {
        admin.change("createCache", Action.CREATE, name, options);
    }

    @Override
    public void createCacheIfAbsent(String name, CacheOptions options) {
        try {
            createCache(name, options);
        } catch (MurmurException e) {
            if (e.isTransient() || describeCache(name).isEmpty()) {
                throw e;
            }
        }
    }

    @Override
    public void alterCache(String name, CacheOptions options) {
        admin.change("alterCache", Action.SET, name, options);
    }

    @Override
    public boolean dropCache(String name) {
        return admin.change("dropCache", Action.DROP, name, CacheOptions.defaults());
    }

    @Override
    public List<CacheDescription> listCaches() {
        return admin.list();
    }

    @Override
    public Optional<CacheDescription> describeCache(String name) {
        CacheNames.check(name);
        return listCaches().stream().filter(cache -> cache.name().equals(name)).findFirst();
    }

    /** Returns the request router, for tests that control time. */
    public Router router() {
        return router;
    }

    /** Returns the ring that requests are currently routed by. */
    public Ring ring() {
        Ring ring = router.ring();
        if (ring == null) {
            throw new IllegalStateException("not connected yet");
        }
        return ring;
    }

    @Override
    public Map<String, String> nodes() {
        return ring().members().stream().collect(Collectors.toUnmodifiableMap(Member::name, Member::address));
    }

    @Override
    public int connectedNodeCount() {
        return router.connectedNodes();
    }

    @Override
    public long retryCount() {
        return router.retries();
    }

    @Override
    public void close() {
        if (closing.compareAndSet(false, true)) {
            clientPermits.close();
            router.close();
            loop.release();
        }
        if (!router.inEventLoop()) {
            router.awaitClosed();
            loop.awaitRelease();
            router.drain();
        }
    }
}
