package io.murmur.client.internal;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.ConnectionException;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.Credentials;
import io.murmur.client.CredentialsProvider;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestObserver;
import io.murmur.client.internal.connection.ClientLoop;
import io.murmur.client.internal.connection.NettyEnvironment;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.client.internal.options.DefaultCredentials;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Units;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.ReloadingSslContext;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Implements {@link MurmurClient.Builder}. */
public final class DefaultClientBuilder implements MurmurClient.Builder {

    private final List<String> seeds = new ArrayList<>();
    private Duration connectTimeout = Duration.ofMillis(500);
    private Duration requestTimeout = Duration.ofSeconds(5);
    private Duration startTimeout = Duration.ofSeconds(10);
    private boolean waitsForNodes = true;
    private int maxInFlight = 8192;
    private Duration minAttemptTimeout = Duration.ofMillis(50);
    private Clock clock = new SystemClock();
    private String clientName = "java";
    private @Nullable String zone;
    private @Nullable String region;
    private Consistency serialLevel = Consistency.SERIAL;
    private @Nullable CredentialsProvider credentials;
    private @Nullable EventLoopGroup sharedGroup;
    private @Nullable SSLContext tls;
    private boolean allowsPlaintextCredentials;
    private @Nullable RequestObserver observer;

    @Override
    public DefaultClientBuilder seed(String address) {
        Objects.requireNonNull(address, "address");
        if (address.contains("/") || address.contains(",")) {
            throw new IllegalArgumentException("a seed must be host:port, not a URL or a list, but was '" + address
                    + "'; add each node separately, with its client port (7101 by default)");
        }
        int colon = address.lastIndexOf(':');
        String port = address.substring(colon + 1);
        if (colon < 1 || !port.matches("\\d{1,5}") || Integer.parseInt(port) < 1 || Integer.parseInt(port) > 65535) {
            throw new IllegalArgumentException("a seed must be host:port, but was '" + address + "'");
        }
        seeds.add(address);
        return this;
    }

    @Override
    public DefaultClientBuilder connectTimeout(Duration timeout) {
        connectTimeout = Durations.checkTimeout("connectTimeout", timeout);
        return this;
    }

    @Override
    public DefaultClientBuilder requestTimeout(Duration timeout) {
        requestTimeout = Durations.checkTimeout("requestTimeout", timeout);
        return this;
    }

    @Override
    public DefaultClientBuilder startTimeout(Duration timeout) {
        startTimeout = Durations.checkTimeout("startTimeout", timeout);
        return this;
    }

    @Override
    public DefaultClientBuilder connectInBackground() {
        waitsForNodes = false;
        return this;
    }

    /**
     * Sets the minimum wait before a slow request is also sent to observer node; 50 ms by default. Nodes assume that
     * no second node coordinates the same write within that time. Tests raise it, because their machine may stall
     * for longer.
     */
    public DefaultClientBuilder minAttemptTimeout(Duration timeout) {
        minAttemptTimeout = timeout;
        return this;
    }

    /** Sets the clock for timeouts and backoff. For tests. */
    public DefaultClientBuilder clock(Clock other) {
        clock = other;
        return this;
    }

    @Override
    public DefaultClientBuilder maxInFlight(int requests) {
        checkArgument(requests >= 1, "maxInFlight must be at least 1: %s", requests);
        maxInFlight = requests;
        return this;
    }

    @Override
    public DefaultClientBuilder clientName(String name) {
        Objects.requireNonNull(name, "name");
        if (name.getBytes(StandardCharsets.UTF_8).length > 255) {
            throw new IllegalArgumentException("the client name must not exceed 255 bytes: " + name);
        }
        clientName = name;
        return this;
    }

    @Override
    public DefaultClientBuilder observer(RequestObserver observer) {
        Objects.requireNonNull(observer, "observer");
        RequestObserver before = this.observer;
        this.observer = before == null ? observer : before.andThen(observer);
        return this;
    }

    @Override
    public DefaultClientBuilder zone(String zone) {
        Objects.requireNonNull(zone, "zone");
        this.zone = zone;
        return this;
    }

    @Override
    public DefaultClientBuilder region(String region) {
        this.region = Objects.requireNonNull(region, "region");
        return this;
    }

    @Override
    public DefaultClientBuilder serialConsistency(ConsistencyLevel level) {
        Objects.requireNonNull(level, "level");
        if (!(level instanceof DefaultConsistencyLevel given)
                || !given.wireLevel().isSerial()) {
            throw new IllegalArgumentException("the serial consistency must be SERIAL or LOCAL_SERIAL, not " + level);
        }
        this.serialLevel = given.wireLevel();
        return this;
    }

    @Override
    public DefaultClientBuilder tls() {
        try {
            return tls(SSLContext.getDefault());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("cannot initialize TLS; check the javax.net.ssl system properties", e);
        }
    }

    @Override
    public DefaultClientBuilder tls(Path trust) {
        Objects.requireNonNull(trust, "trust");
        try {
            return tls(ReloadingSslContext.of(trust));
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public DefaultClientBuilder tls(SSLContext context) {
        // Reports an uninitialized context here instead of on the event loop.
        Objects.requireNonNull(context, "context").createSSLEngine();
        tls = context;
        return this;
    }

    @Override
    public DefaultClientBuilder credentials(String user, String password) {
        Credentials fixed = Credentials.password(user, password);
        return credentials(() -> fixed);
    }

    @Override
    public DefaultClientBuilder credentials(CredentialsProvider provider) {
        credentials = Objects.requireNonNull(provider, "provider");
        return this;
    }

    @Override
    public DefaultClientBuilder token(String token) {
        Credentials fixed = Credentials.token(token);
        return credentials(() -> fixed);
    }

    /** Lets tests log in to fake nodes, which have no TLS. */
    public DefaultClientBuilder allowPlaintextCredentials() {
        allowsPlaintextCredentials = true;
        return this;
    }

    @Override
    public DefaultClientBuilder eventLoopGroup(EventLoopGroup group) {
        sharedGroup = Objects.requireNonNull(group, "group");
        return this;
    }

    @Override
    public DefaultMurmurClient build() {
        checkArgument(!seeds.isEmpty(), "no seed is configured; add at least one, as host:port");
        checkArgument(
                credentials == null || tls != null || allowsPlaintextCredentials,
                "a password or token requires TLS; enable TLS, or omit the credentials if security is off");
        Handshake.Hello hello = new Handshake.Hello(ClusterVersion.CLIENT_PROTOCOLS, "", null, clientName);
        SharedState.initialize();
        ClientLoop loop = sharedGroup == null ? ClientLoop.create() : ClientLoop.of(sharedGroup);
        Bootstrap bootstrap = new Bootstrap()
                .channel(loop.channelType())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectTimeout.toMillis());
        CredentialsProvider provider = credentials;
        ConnectionSettings settings = new ConnectionSettings(
                () -> hello,
                provider == null ? null : () -> DefaultCredentials.fetch(provider),
                welcome -> null,
                bootstrap,
                tls == null ? null : Tls.clientFactory(tls),
                clock,
                MessageCodec::forClient,
                WireWriter.zeroCopy());
        Router router = new Router(
                new NettyEnvironment(loop, settings), region, zone, maxInFlight, minAttemptTimeout, seeds, observer);
        DefaultMurmurClient client = new DefaultMurmurClient(loop, router, clock, requestTimeout, serialLevel);
        router.start();
        if (!waitsForNodes) {
            return client;
        }
        try {
            router.firstRing().get(startTimeout.toMillis(), TimeUnit.MILLISECONDS);
            return client;
        } catch (TimeoutException e) {
            MurmurException failure =
                    router.links().unreachable("no node answered within " + Units.duration(startTimeout), Effect.NONE);
            client.close();
            throw failure;
        } catch (ExecutionException e) {
            client.close();
            throw e.getCause() instanceof MurmurException failure ? failure : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            client.close();
            Thread.currentThread().interrupt();
            throw new ConnectionException("interrupted while connecting", Effect.NONE);
        }
    }
}
