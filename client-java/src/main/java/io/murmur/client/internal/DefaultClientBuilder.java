package io.murmur.client.internal;

import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestObserver;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.Clock;
import io.murmur.protocol.Credentials;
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
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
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
    private @Nullable Credentials credentials;
    private @Nullable SslContext tls;
    private @Nullable RequestObserver observer;

    @Override
    public DefaultClientBuilder seed(String address) {
        Objects.requireNonNull(address, "address");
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
        if (requests < 1) {
            throw new IllegalArgumentException("maxInFlight must be at least 1: " + requests);
        }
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
    public DefaultClientBuilder tls() {
        tls = tlsWith(null);
        return this;
    }

    @Override
    public DefaultClientBuilder tls(Path trust) {
        Objects.requireNonNull(trust, "trust");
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

    @Override
    public DefaultClientBuilder credentials(String user, String password) {
        Objects.requireNonNull(user, "user");
        Objects.requireNonNull(password, "password");
        credentials = new Credentials.Password(
                checked("a user name", user, Credentials.MAX_USER_BYTES),
                checked("a password", password, Credentials.MAX_SECRET_BYTES));
        return this;
    }

    @Override
    public DefaultClientBuilder token(String token) {
        Objects.requireNonNull(token, "token");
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

    @Override
    public DefaultMurmurClient build() {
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
        DefaultMurmurClient client = new DefaultMurmurClient(group, router, clock, requestTimeout);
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
            throw e.getCause() instanceof MurmurException failure ? failure : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            client.close();
            Thread.currentThread().interrupt();
            throw new ConnectionException("interrupted while connecting", Effect.NONE);
        }
    }
}
