package io.murmur.security;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Clock;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.Ring;
import io.murmur.transport.ClientTlsFactory;
import io.murmur.transport.FileReloader;
import io.murmur.transport.Trust;
import io.murmur.transport.TrustMonitor;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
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
    private static final int MAX_LOGGED_CLIENTS = 10;

    private final SecuritySettings files;
    private final Clock clock;
    private final FileReloader<Certificates> certificates;
    private final FileReloader<Users> fileUsers;
    private final ClusterUsers initialUsers;
    private final CompletableFuture<Void> usersLoaded = new CompletableFuture<>();
    private final Authenticator authenticator;
    private final InsecureClients insecureClients;
    private final FairQueue clientHandshakes;
    private final FairQueue httpHandshakes;
    private final FairQueue inboundPeerHandshakes;
    private final FairQueue outboundHandshakes;

    /** The addresses at which this node has reached other nodes. */
    private final Set<String> peerAddresses = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService poller;
    private final Object reloadLock = new Object();
    private long lastDaysLeft = Long.MAX_VALUE;
    private volatile Runnable usersChanged = () -> {};
    private volatile BiConsumer<String, Boolean> onReload = (subject, isLoaded) -> {};
    private volatile ClusterUsers clusterUsers = ClusterUsers.UNSET;
    private volatile Users users;

    private Security(SecuritySettings files, String name, Clock clock) throws IOException {
        this.files = files;
        this.clock = clock;
        this.certificates = new FileReloader<>(
                "certificates",
                List.of(files.certificate(), files.key(), files.trust(), files.peerTrust()),
                () -> Certificates.load(files, now()));
        Path file = files.users();
        this.fileUsers = new FileReloader<>(
                "users", file == null ? List.of() : List.of(file), () -> file == null ? Users.NONE : Users.read(file));
        this.users = fileUsers.current();
        this.initialUsers = initialUsers(files);

        this.authenticator = new Authenticator(this::users, usersLoaded, clock::monotonicNanos, name + "-passwords");
        this.insecureClients = new InsecureClients(clock::monotonicNanos);
        this.clientHandshakes = new FairQueue(name + "-handshakes");
        this.httpHandshakes = new FairQueue(name + "-http-handshakes");
        this.inboundPeerHandshakes = new FairQueue(name + "-peer-handshakes");
        this.outboundHandshakes = new FairQueue(name + "-outbound-handshakes");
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
                "security is {}: {} users in the file, a certificate chain that is valid until {}",
                files.isOptional() ? "optional" : "on",
                security.users().count(),
                security.firstToExpire().getNotAfter().toInstant());
        security.warnOfExpiry();
        return security;
    }

    /** Validates the files like {@link #open}, without starting any thread. */
    public static void check(SecuritySettings files, Instant now) throws IOException {
        Certificates.load(files, now);
        if (files.users() != null) {
            Users.read(files.users());
        }
        initialUsers(files);
    }

    private static ClusterUsers initialUsers(SecuritySettings files) throws IOException {
        Path file = files.initialUsers();
        try {
            // While security is optional, anyone can act as a node and read the ring.
            return file == null || files.isOptional()
                    ? ClusterUsers.UNSET
                    : Users.read(file).encode();
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }

    /**
     * Starts polling the files for changes.
     *
     * @param onUsersChanged runs after each change of the file's or the cluster's users; must not block
     */
    public void start(Runnable onUsersChanged) {
        usersChanged = onUsersChanged;
        poller.scheduleWithFixedDelay(this::reloadChangedFiles, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
        if (isOptional()) {
            poller.scheduleWithFixedDelay(
                    this::warnOfOptional, 0, InsecureClients.RETENTION_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private void warnOfOptional() {
        List<InsecureClients.Entry> clients = insecureClients.list();
        LOG.warn(
                "security is optional, so anyone who can reach this node can read and write all data; set 'security: on'"
                        + " once 'murmur status --security' allows it; without TLS or login in the last minute: {} {}",
                clients.size(),
                clients.stream()
                        .limit(MAX_LOGGED_CLIENTS)
                        .map(InsecureClients.Entry::client)
                        .toList());
    }

    /** Calls a listener after each reload, with "certificates", "users" or "cluster users", and its success. */
    public void onReload(BiConsumer<String, Boolean> listener) {
        certificates.setListener(isLoaded -> listener.accept("certificates", isLoaded));
        onReload = listener;
        fileUsers.setListener(isLoaded -> listener.accept("users", isLoaded));
    }

    /** Loads the certificate and users files that have changed and are stable. Blocks. */
    public void reloadChangedFiles() {
        try {
            synchronized (reloadLock) {
                certificates.refresh();
                warnOfExpiry();
                if (fileUsers.refresh()) {
                    mergeUsers();
                }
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
        X509Certificate first = firstToExpire();
        Instant end = first.getNotAfter().toInstant();
        long days = daysLeft(now(), end);
        if (days < WARN_DAYS && days != lastDaysLeft) {
            LOG.warn(
                    "this node's certificate chain {} at {}; renew {}, and it will be reloaded without a restart",
                    days < 0 ? "may be rejected because it expired" : "expires",
                    end,
                    first.getSubjectX500Principal());
        }
        lastDaysLeft = days;
    }

    /**
     * Returns whether plaintext connections and anonymous clients are accepted too, with the access that they would
     * have if security were off.
     */
    public boolean isOptional() {
        return files.isOptional();
    }

    /** Returns whether clients must log in. {@code security} is null if security is off. */
    public static boolean requiresLogin(@Nullable Security security) {
        return security != null && !security.isOptional();
    }

    /**
     * Returns whether a name is that of Redis' user {@code default} without a password, which stands for anonymous
     * clients. {@code security} is null if security is off.
     */
    public static boolean isAnonymousUser(@Nullable Security security, String name) {
        return name.equals(Authenticator.DEFAULT_USER)
                && (security == null
                        || (security.isOptional() && security.users().named(name) == null));
    }

    /** Returns the record of the connections that are accepted only because security is optional. */
    public InsecureClients insecureClients() {
        return insecureClients;
    }

    /** Returns this node's current certificate, followed by any intermediates. All ports present this chain. */
    public List<X509Certificate> chain() {
        return certificates.current().chain();
    }

    /** Describes an expired certificate of this node's chain, or returns null if there is none. */
    public @Nullable String expiryProblem() {
        Instant end = chain().stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
        return now().isAfter(end)
                ? "its certificate expired at " + end + "; renew it, and it will be reloaded without a restart"
                : null;
    }

    /** Returns the first to expire of the {@link #chain} and the trusted CAs above it. */
    public X509Certificate firstToExpire() {
        return certificates.current().firstToExpire();
    }

    /** Returns the CAs in {@code tls.peer-trust} that have issued this node's certificate; normally one. */
    public List<X509Certificate> issuers() {
        return certificates.current().issuers();
    }

    /** Returns the CAs in {@code tls.trust} and {@code tls.peer-trust}. */
    public Set<X509Certificate> authorities() {
        return certificates.current().inbound().authorities();
    }

    /** Returns the CAs in {@code tls.peer-trust}. */
    public Set<X509Certificate> nodeAuthorities() {
        return certificates.current().inboundPeers().authorities();
    }

    /** The kinds of listening ports. They have separate handshake threads, so that one cannot delay another. */
    public enum Port {
        /** Connections from the addresses of nodes have their own thread; the others share that of {@link #REDIS}. */
        CLUSTER,
        REDIS,
        /** Never requires a client certificate. */
        HTTP
    }

    /**
     * Returns the first pipeline handler for an inbound connection. It uses the current certificates, and starts a
     * {@link TrustMonitor} except for HTTP. The caller must enforce a timeout; see {@link FairQueue#isWaiting}.
     */
    public TlsDetector newTlsDetector(Port port) {
        return new TlsDetector(channel -> newInboundHandler(port, channel), isOptional());
    }

    private SslHandler newInboundHandler(Port port, Channel channel) {
        Certificates used = certificates.current();
        SslHandler tls;
        if (port == Port.HTTP) {
            tls = used.httpContext().newHandler(channel.alloc(), new TlsHandshakeExecutor(httpHandshakes, channel));
        } else {
            boolean isPeer = port == Port.CLUSTER && peerAddresses.contains(ipAddress(channel));
            FairQueue queue = isPeer ? inboundPeerHandshakes : clientHandshakes;
            tls = used.serverContext().newHandler(channel.alloc(), new TlsHandshakeExecutor(queue, channel));
            monitor(channel, tls, used, Certificates::inbound);
        }
        tls.setHandshakeTimeoutMillis(0);
        return tls;
    }

    private static String ipAddress(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : "";
    }

    private void monitor(Channel channel, SslHandler tls, Certificates used, Function<Certificates, Trust> trust) {
        TrustMonitor.start(channel, tls, trust.apply(used), () -> trust.apply(certificates.current()));
    }

    /**
     * Returns the TLS handlers for outbound connections to other nodes. They use the current certificates, and a
     * handshake thread that inbound connections cannot delay.
     */
    public ClientTlsFactory peerTls() {
        return new ClientTlsFactory() {
            @Override
            public SslHandler handler(Channel channel, String host, int port) {
                Certificates used = certificates.current();
                SslHandler tls = used.clientContext()
                        .newHandler(channel.alloc(), host, port, new TlsHandshakeExecutor(outboundHandshakes, channel));
                tls.handshakeFuture().addListener(done -> {
                    if (done.isSuccess()) {
                        peerAddresses.add(ipAddress(channel));
                    }
                });
                monitor(channel, tls, used, Certificates::outbound);
                return tls;
            }

            @Override
            public boolean allowsPlaintext() {
                return isOptional();
            }
        };
    }

    /** Returns the current users and their permissions. */
    public Users users() {
        return users;
    }

    /** Returns the users to copy into a cluster that has never had any, or {@link ClusterUsers#UNSET}. */
    public ClusterUsers initialUsers() {
        return initialUsers;
    }

    /** Applies the cluster's users to new logins and open connections. Call it from one thread. */
    public void setClusterUsers(ClusterUsers current) {
        if (!current.equals(clusterUsers)) {
            clusterUsers = current;
            mergeUsers();
            onReload.accept("cluster users", true);
        }
        usersLoaded.complete(null);
    }

    private synchronized void mergeUsers() {
        users = fileUsers.current().overriding(Users.decode(clusterUsers));
        usersChanged.run();
    }

    /** Returns the function that applies a request to the cluster's users; see {@link UserChange}. */
    public UnaryOperator<ClusterUsers> userChange(String kind, ObjectNode fields, @Nullable User requester) {
        return new UserChange(kind, fields, fileUsers.current(), requester);
    }

    /** Returns the function that replaces all of the cluster's users, with the checks of {@link UserChange}. */
    public UnaryOperator<ClusterUsers> userReplacement(ClusterUsers next, @Nullable User requester) {
        return current -> UserChange.replace(current, next, fileUsers.current(), requester);
    }

    /**
     * Returns the entries of the {@code file} and the {@code cluster}. Instead of hashes, they have the kind of
     * {@code login}, {@code hasPrevious}, and the {@code salt} of the user's passwords.
     */
    public Map<String, List<ObjectNode>> describeUsers() {
        return Map.of("file", describe(fileUsers.current()), "cluster", describe(Users.decode(clusterUsers)));
    }

    private static List<ObjectNode> describe(Users source) {
        Map<String, ObjectNode> entries = source.entries();
        for (User user : source.all()) {
            ObjectNode entry = Objects.requireNonNull(entries.get(user.name()));
            entry.put("login", entry.has("token") ? "token" : "password").put("hasPrevious", user.previous() != null);
            user.passwords().stream().findFirst().ifPresent(hash -> entry.put("salt", hash.salt()));
            entry.remove(Users.SECRETS);
        }
        return List.copyOf(entries.values());
    }

    /**
     * Hashes one password if any user has one, so that the JIT compiler optimizes that code before clients wait for it.
     * Blocks for as long as a check takes.
     *
     * @param stored the ring in the data directory, or null
     */
    public void warmUp(@Nullable Ring stored) {
        Users expected = users.overriding(Users.decode(stored == null ? initialUsers : stored.users()));
        if (expected.all().stream().anyMatch(user -> !user.passwords().isEmpty())) {
            boolean _ = expected.dummyHash().matches("warm-up");
        }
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
                        fileUsers.load();
                    } catch (IOException e) {
                        return String.valueOf(e.getMessage());
                    }
                    mergeUsers();
                    return "";
                },
                poller);
    }

    public Authenticator authenticator() {
        return authenticator;
    }

    /**
     * Verifies that the remote side of an inbound connection has presented a cluster node's certificate, and monitors
     * that its CA stays in {@code tls.peer-trust}. Returns null if it is accepted, or else the reason for rejecting it.
     */
    public @Nullable String authenticatePeer(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls == null) {
            return isOptional() ? null : "nodes must connect with TLS";
        }
        try {
            Certificates used = certificates.current();
            used.inboundPeers().verify(tls.engine());
            monitor(channel, tls, used, Certificates::inboundPeers);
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
        List.of(clientHandshakes, httpHandshakes, inboundPeerHandshakes, outboundHandshakes)
                .forEach(FairQueue::close);
    }
}
