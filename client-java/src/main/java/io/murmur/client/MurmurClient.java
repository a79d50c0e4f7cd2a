package io.murmur.client;

import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.ManageCache.Action;
import io.murmur.protocol.Credentials;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.ClientTlsFactory;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.Pem;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Tls;
import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A client for a Murmur cluster. It uses one multiplexed connection per node and one event loop thread. Thread-safe:
 * create one instance and share it.
 *
 * <pre>{@code
 * try (MurmurClient client = MurmurClient.builder().seed("127.0.0.1:7101").build()) {
 *     BlockingCache<String, String> cache = client.cache("default", Codec.string(), Codec.string()).blocking();
 *     cache.put("greeting", "hello", CallOptions.at(ConsistencyLevel.QUORUM));
 *     String greeting = cache.get("greeting", CallOptions.at(ConsistencyLevel.QUORUM)).orElseThrow();
 * }
 * }</pre>
 */
public final class MurmurClient implements AutoCloseable {

    /** Allows time for the nodes to agree on a cache definition, propagate it, and clear a dropped cache. */
    private static final Duration MANAGE_TIMEOUT = Duration.ofSeconds(30);

    private final EventLoopGroup group;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Router router;
    private final Clock clock;
    private final Duration callTimeout;

    private MurmurClient(EventLoopGroup group, Router router, Clock clock, Duration callTimeout) {
        this.group = group;
        this.router = router;
        this.clock = clock;
        this.callTimeout = callTimeout;
    }

    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns a lightweight handle to a cache. The cache must be defined in the node configuration or created with
     * {@link #createCache}.
     *
     * @throws IllegalArgumentException if the name is not a valid cache name
     */
    public <K, V> Cache<K, V> cache(String name, Codec<K> keys, Codec<V> values) {
        return new Cache<>(checkedName(name), keys.canonical(), values, router, clock, callTimeout);
    }

    private static String checkedName(String name) {
        if (!CacheSettings.isValidName(name)) {
            throw new IllegalArgumentException(
                    "a cache name must have 1 to 64 characters from a-z A-Z 0-9 . _ - but was '" + name + "'");
        }
        return name;
    }

    /**
     * Creates a cache durably in the whole cluster. The future completes once every node that responds within 5 s knows
     * the cache. Does nothing if the cache exists with the same settings, and fails with
     * {@link MurmurException.BadRequest} if its settings differ.
     */
    public CompletableFuture<Void> createCache(String name, CacheOptions options) {
        return manage(Action.CREATE, name, options).thenApply(ignored -> null);
    }

    /**
     * Creates a cache like {@link #createCache}, but accepts an existing cache regardless of its settings. In that case
     * the user does not need the {@code admin} permission.
     */
    public CompletableFuture<Void> createCacheIfAbsent(String name, CacheOptions options) {
        return createCache(name, options).exceptionallyCompose(failure -> {
            if (!(failure.getCause() instanceof MurmurException rejection) || rejection.isTransient()) {
                return CompletableFuture.failedFuture(failure);
            }
            return describeCache(name).thenAccept(cache -> {
                if (cache.isEmpty()) {
                    throw rejection;
                }
            });
        });
    }

    /**
     * Changes a cache's settings, except its number of replicas. After a size limit is lowered, excess values are
     * evicted within seconds.
     */
    public CompletableFuture<Void> changeCache(String name, CacheOptions options) {
        return manage(Action.SET, name, options).thenApply(ignored -> null);
    }

    /**
     * Drops a cache with all its entries, and returns whether it existed. Caches defined in the node configuration
     * cannot be dropped.
     */
    public CompletableFuture<Boolean> dropCache(String name) {
        return manage(Action.DROP, name, CacheOptions.DEFAULT);
    }

    /** Lists all caches with their settings. Caches defined in the node configuration come first. */
    public CompletableFuture<List<CacheDescription>> listCaches() {
        PendingCall call = new PendingCall(
                null,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.ManageCache(id, epoch, deadline, Action.LIST, "default", List.of()),
                false,
                false,
                clock.monotonicNanos() + callTimeout.toNanos());
        router.submit(call);
        return call.reply().thenApply(reply -> CacheCodec.caches(reply, call));
    }

    /** Fetches a cache's settings; empty if the cache does not exist. */
    public CompletableFuture<Optional<CacheDescription>> describeCache(String name) {
        String checked = checkedName(name);
        return listCaches()
                .thenApply(all -> all.stream()
                        .filter(cache -> cache.name().equals(checked))
                        .findFirst());
    }

    private CompletableFuture<Boolean> manage(Action action, String name, CacheOptions options) {
        String checked = checkedName(name);
        PendingCall call = new PendingCall(
                null,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.ManageCache(id, epoch, deadline, action, checked, options.assignments()),
                true,
                true,
                clock.monotonicNanos() + MANAGE_TIMEOUT.toNanos());
        router.submit(call);
        return call.reply()
                .thenApply(reply -> CacheCodec.changed(
                                CacheCodec.succeeded(CacheCodec.one(reply).result(), null, call))
                        .applied());
    }

    /** Returns the request router, for tests that control time. */
    Router router() {
        return router;
    }

    /** Returns the ring that requests are currently routed by. */
    Ring ring() {
        Ring ring = router.ring();
        if (ring == null) {
            throw new IllegalStateException("not connected yet");
        }
        return ring;
    }

    /** Returns the nodes that this client currently knows, as a map from name to address. */
    public Map<String, String> nodes() {
        return ring().members().stream().collect(Collectors.toUnmodifiableMap(Member::name, Member::address));
    }

    /** Returns the number of nodes that this client is currently connected to. */
    public int connectedNodes() {
        return router.connectedNodes();
    }

    /** Returns the number of retries since this client was created. */
    public long retries() {
        return router.retries();
    }

    /**
     * Closes all connections. In-flight and later operations fail. Blocks until the event loop has terminated, unless
     * it is called on the event loop. Idempotent.
     */
    @Override
    public void close() {
        if (closing.compareAndSet(false, true)) {
            group.next().execute(router::close);
            group.shutdownGracefully(0, 2, TimeUnit.SECONDS);
        }
        if (!router.inEventLoop()) {
            group.terminationFuture().syncUninterruptibly();
            router.drain();
        }
    }

    /** Configures and creates a {@link MurmurClient}. Not thread-safe. */
    public static final class Builder {

        private final List<String> seeds = new ArrayList<>();
        private Duration connectTimeout = Duration.ofMillis(500);
        private Duration callTimeout = Duration.ofSeconds(5);
        private Duration startTimeout = Duration.ofSeconds(10);
        private boolean waitsForNodes = true;
        private int maxInFlight = 8192;
        private Duration minAttemptTimeout = Duration.ofMillis(50);
        private Clock clock = new SystemClock();
        private String clientName = "java";
        private @Nullable String zone;
        private @Nullable Credentials credentials;
        private @Nullable SslContext tls;
        private @Nullable CallObserver observer;

        private Builder() {}

        /**
         * Adds a node from which to discover the cluster, as {@code host:port}. Use the node's {@code port} setting
         * (7101 by default), not its Redis or HTTP port. Add several seeds, in case one is down.
         */
        public Builder seed(String address) {
            int colon = address.lastIndexOf(':');
            String port = address.substring(colon + 1);
            if (colon < 1
                    || !port.matches("\\d{1,5}")
                    || Integer.parseInt(port) < 1
                    || Integer.parseInt(port) > 65535) {
                throw new IllegalArgumentException("a seed must be host:port, but was '" + address + "'");
            }
            seeds.add(address);
            return this;
        }

        /** Sets the timeout for opening a connection, from 1 ms to 30 minutes. The default is 500 ms. */
        public Builder connectTimeout(Duration timeout) {
            connectTimeout = CallOptions.checkTimeout(timeout);
            return this;
        }

        /**
         * Sets the default timeout of an operation including its retries, from 1 ms to 30 minutes. The default is 5 s.
         */
        public Builder callTimeout(Duration timeout) {
            callTimeout = CallOptions.checkTimeout(timeout);
            return this;
        }

        /** Sets how long {@link #build()} waits for the first node, from 1 ms to 30 minutes. The default is 10 s. */
        public Builder startTimeout(Duration timeout) {
            startTimeout = CallOptions.checkTimeout(timeout);
            return this;
        }

        /**
         * Makes {@link #build()} return without waiting for a node. Operations then wait for a connection until they
         * time out.
         */
        public Builder startWithoutNodes() {
            waitsForNodes = false;
            return this;
        }

        /**
         * Sets the minimum wait before a slow request is also sent to another node; 50 ms by default. Nodes assume that
         * no second node coordinates the same write within that time. Tests raise it, because their machine may stall
         * for longer.
         */
        Builder minAttemptTimeout(Duration timeout) {
            minAttemptTimeout = timeout;
            return this;
        }

        /** Sets the clock for timeouts and backoff. For tests. */
        Builder clock(Clock other) {
            clock = other;
            return this;
        }

        /**
         * Sets the maximum number of in-flight requests, at least 1. Further requests fail immediately with
         * {@link MurmurException.Overloaded}. The default is 8,192.
         */
        public Builder maxInFlight(int calls) {
            if (calls < 1) {
                throw new IllegalArgumentException("maxInFlight must be at least 1: " + calls);
            }
            maxInFlight = calls;
            return this;
        }

        /** Sets the name that identifies this client in the nodes' logs; at most 255 bytes in UTF-8. */
        public Builder clientName(String name) {
            if (name.getBytes(StandardCharsets.UTF_8).length > 255) {
                throw new IllegalArgumentException("the client name must not exceed 255 bytes: " + name);
            }
            clientName = name;
            return this;
        }

        /**
         * Adds an observer that is notified of each operation. See {@link io.murmur.client.telemetry} for
         * implementations.
         */
        public Builder observer(CallObserver another) {
            CallObserver before = observer;
            observer = before == null ? another : before.and(another);
            return this;
        }

        /** Sets the zone that this client runs in. Replicas in that zone are preferred. */
        public Builder zone(String ownZone) {
            zone = ownZone;
            return this;
        }

        /** Enables TLS with host name verification, trusting the JDK's default certificate authorities. */
        public Builder tls() {
            tls = tlsWith(null);
            return this;
        }

        /**
         * Enables TLS with host name verification, trusting only the given certificate authorities.
         *
         * @param trust a PEM file of CA certificates
         * @throws IllegalArgumentException if the file cannot be read or contains no certificate
         */
        public Builder tls(Path trust) {
            try {
                tls = tlsWith(Pem.certificates(trust));
            } catch (IOException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
            return this;
        }

        private static SslContext tlsWith(@Nullable List<X509Certificate> trust) {
            try {
                return Tls.clientContext(trust, null);
            } catch (SSLException e) {
                throw new IllegalStateException("cannot initialize TLS in this JDK", e);
            }
        }

        /**
         * Authenticates with a user name and a password. Without {@link #tls(Path)}, the password is sent in plain
         * text.
         *
         * @param user a user from the nodes' users file, 1 to 64 bytes in UTF-8
         * @param password 1 to 512 bytes in UTF-8
         */
        public Builder credentials(String user, String password) {
            credentials = new Credentials.Password(
                    checked("a user name", user, Credentials.MAX_USER_BYTES),
                    checked("a password", password, Credentials.MAX_SECRET_BYTES));
            return this;
        }

        /**
         * Authenticates with a token. Without {@link #tls(Path)}, the token is sent in plain text.
         *
         * @param token 1 to 512 bytes in UTF-8
         */
        public Builder token(String token) {
            credentials = new Credentials.Token(checked("a token", token, Credentials.MAX_SECRET_BYTES));
            return this;
        }

        private static String checked(String label, String text, int maxBytes) {
            int length = text.getBytes(StandardCharsets.UTF_8).length;
            if (length < 1 || length > maxBytes) {
                throw new IllegalArgumentException(label + " must have 1 to " + maxBytes + " bytes, but has " + length);
            }
            return text;
        }

        /**
         * Creates the client, connects to the seeds and discovers the cluster.
         *
         * @throws MurmurException.ConnectionLost if no seed responds in time; the message gives the reason for each
         *     seed
         * @throws MurmurException.NotAuthenticated if the credentials are missing or rejected
         */
        public MurmurClient build() {
            if (seeds.isEmpty()) {
                throw new IllegalArgumentException("no seed is configured; add at least one, as host:port");
            }
            Handshake.Hello hello = new Handshake.Hello(MessageCodec.PROTOCOL, "", null, clientName, credentials);
            EventLoopGroup group = Transport.loops(1, "murmur-client");
            Bootstrap bootstrap = new Bootstrap()
                    .channel(Transport.channel())
                    .option(ChannelOption.TCP_NODELAY, true)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectTimeout.toMillis());
            SslContext context = tls;
            ClientTlsFactory dialling =
                    context == null ? null : (channel, host, port) -> context.newHandler(channel.alloc(), host, port);
            ConnectionSettings settings = new ConnectionSettings(
                    () -> hello,
                    welcome -> null,
                    bootstrap,
                    dialling,
                    clock,
                    MessageCodec::forClient,
                    WireWriter.zeroCopy());
            Router router = new Router(group.next(), settings, zone, maxInFlight, minAttemptTimeout, seeds, observer);
            MurmurClient client = new MurmurClient(group, router, clock, callTimeout);
            router.start();
            if (!waitsForNodes) {
                return client;
            }
            try {
                router.firstRing().get(startTimeout.toMillis(), TimeUnit.MILLISECONDS);
                return client;
            } catch (TimeoutException e) {
                MurmurException failure = router.links()
                        .unreachable("no node answered within " + startTimeout.toMillis() + " ms", Effect.NONE);
                client.close();
                throw failure;
            } catch (ExecutionException e) {
                client.close();
                throw e.getCause() instanceof MurmurException failure
                        ? failure
                        : new IllegalStateException(e.getCause());
            } catch (InterruptedException e) {
                client.close();
                Thread.currentThread().interrupt();
                throw new MurmurException.ConnectionLost("interrupted while connecting", Effect.NONE);
            }
        }
    }
}
