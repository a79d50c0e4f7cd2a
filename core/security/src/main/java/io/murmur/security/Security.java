package io.murmur.security;

import io.murmur.model.Clock;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides TLS, authentication and permissions for a node. Certificates and users are reloaded by {@link FileReloader},
 * which this class polls every few seconds. A node has no instance if security is disabled. Thread-safe.
 */
public final class Security implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Security.class);
    private static final long POLL_SECONDS = 3;
    private static final long WARN_DAYS = 14;

    private final SecuritySettings files;
    private final Clock clock;
    private final FileReloader<Certificates> certificates;
    private final FileReloader<Users> users;
    private final Authenticator authenticator;
    private final TlsHandshakeExecutor inboundHandshakes;
    private final TlsHandshakeExecutor httpHandshakes;
    private final TlsHandshakeExecutor peerHandshakes;
    private final ScheduledExecutorService poller;
    private long lastDaysLeft = Long.MAX_VALUE;
    private volatile Runnable usersChanged = () -> {};

    private Security(SecuritySettings files, String name, Clock clock) throws IOException {
        this.files = files;
        this.clock = clock;
        this.certificates = new FileReloader<>(
                "certificates",
                List.of(files.certificate(), files.key(), files.trust(), files.peerTrust()),
                () -> Certificates.load(files, now()));
        this.users = new FileReloader<>("users", List.of(files.users()), () -> Users.read(files.users()));
        this.authenticator = new Authenticator(users::current, clock::monotonicNanos, name + "-passwords");
        this.inboundHandshakes = new TlsHandshakeExecutor(name + "-handshakes");
        this.httpHandshakes = new TlsHandshakeExecutor(name + "-http-handshakes");
        this.peerHandshakes = new TlsHandshakeExecutor(name + "-peer-handshakes");
        this.poller = Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory(name + "-security", true));
    }

    /**
     * Loads and validates the certificate and users files.
     *
     * @param name the node's name, used in thread names
     * @throws IOException if a file is unusable; the message states the remedy
     */
    public static Security open(SecuritySettings files, String name, Clock clock) throws IOException {
        Security security = new Security(files, name, clock);
        LOG.info(
                "security is on: {} users, a certificate that is valid until {}",
                security.users().count(),
                security.certificates.current().certificate().getNotAfter().toInstant());
        security.warnOfExpiry();
        return security;
    }

    private Instant now() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }

    /**
     * Starts polling the files for changes.
     *
     * @param onUsersChanged runs on the polling thread after each reload of the users file
     */
    public void start(Runnable onUsersChanged) {
        usersChanged = onUsersChanged;
        poller.scheduleWithFixedDelay(this::reloadChangedFiles, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
    }

    /** Checks the certificate and users files for changes once, without waiting for the next periodic check. */
    public CompletableFuture<Void> checkFilesNow() {
        return CompletableFuture.runAsync(this::reloadChangedFiles, poller);
    }

    private void reloadChangedFiles() {
        try {
            certificates.refresh();
            warnOfExpiry();
            if (users.refresh()) {
                usersChanged.run();
            }
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the periodic task.
            LOG.error("failed to check the certificate and users files for changes", e);
        }
    }

    /** Returns the number of whole days until {@code end}, which is negative as soon as it has passed. */
    static long daysLeft(Instant now, Instant end) {
        return ChronoUnit.DAYS.between(now, end) - (now.isAfter(end) ? 1 : 0);
    }

    private void warnOfExpiry() {
        Instant end = certificates.current().certificate().getNotAfter().toInstant();
        long days = daysLeft(now(), end);
        if (days < WARN_DAYS && days != lastDaysLeft) {
            LOG.warn(
                    "this node's certificate {} at {}; renew it, and it will be reloaded without a restart",
                    days < 0 ? "is rejected by peers because it expired" : "expires",
                    end);
        }
        lastDaysLeft = days;
    }

    /** Returns the first pipeline handler for an inbound connection. It uses the current certificates. */
    public TlsDetector newTlsDetector() {
        return new TlsDetector(() -> certificates.current().serverContext(), inboundHandshakes);
    }

    /**
     * Returns the first pipeline handler for an HTTP connection. HTTP has a separate handshake thread, so that it and
     * the other ports cannot delay each other.
     */
    public TlsDetector newHttpTlsDetector() {
        return new TlsDetector(() -> certificates.current().httpContext(), httpHandshakes);
    }

    /**
     * Returns the TLS handler for an outbound connection to another node. It uses the current certificates, and a
     * handshake thread that inbound connections cannot delay.
     */
    public SslHandler newPeerTlsHandler(Channel channel, String host, int port) {
        return certificates
                .current()
                .clientContext()
                .newHandler(channel.alloc(), host, port, peerHandshakes.forChannel(channel));
    }

    /** Returns the current users and their permissions. */
    public Users users() {
        return users.current();
    }

    public Path usersFile() {
        return files.users();
    }

    /**
     * Reloads the users file immediately, even if it is unchanged. Completes on the polling thread.
     *
     * @return an empty string on success; otherwise the error message, and the previous users remain in effect
     */
    public CompletableFuture<String> loadUsers() {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        users.load();
                    } catch (IOException e) {
                        return String.valueOf(e.getMessage());
                    }
                    usersChanged.run();
                    return "";
                },
                poller);
    }

    public Authenticator authenticator() {
        return authenticator;
    }

    /**
     * Verifies that the remote side presented a cluster node's certificate. Returns null if so, or else the reason for
     * rejecting it.
     */
    public @Nullable String peerRejectionReason(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls == null) {
            return "nodes must connect with TLS";
        }
        try {
            Certificate[] presented = tls.engine().getSession().getPeerCertificates();
            X509Certificate[] chain = Arrays.copyOf(presented, presented.length, X509Certificate[].class);
            certificates.current().peerTrustManager().checkClientTrusted(chain, Certificates.ANY_KEY_EXCHANGE);
            return null;
        } catch (SSLPeerUnverifiedException e) {
            return "nodes need a certificate from a CA in 'tls.peer-trust', but none was presented";
        } catch (CertificateException e) {
            return "nodes need a certificate from a CA in 'tls.peer-trust', but this one is not trusted: "
                    + e.getMessage();
        }
    }

    @Override
    public void close() {
        poller.shutdownNow();
        authenticator.close();
        inboundHandshakes.close();
        httpHandshakes.close();
        peerHandshakes.close();
    }
}
