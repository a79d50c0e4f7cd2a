package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.AuthenticationException;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.ClientTlsFactory;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Tls;
import io.murmur.transport.TlsFailure;
import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests TLS and authentication on the native port. Each rejection must be explained to the client, be logged, and leave
 * other clients unaffected.
 */
@Timeout(60)
public class WireSecurityTest {

    private static final NodeId NON_MEMBER = new NodeId(1, 2);

    @TempDir
    private static Path folder = Path.of(".");

    private static SecurityFiles files;

    private final SteppedClock clock = new SteppedClock();
    private TestCluster cluster;
    private MurmurClient other;
    private LogLines log;

    @SuppressWarnings("NullAway.Init")
    WireSecurityTest() {}

    @BeforeAll
    static void issueCertificates() throws Exception {
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        new TestCertificateAuthority(folder, "clients-ca");
    }

    @BeforeEach
    void startNode(@TempDir Path data) throws Exception {
        log = new LogLines("io.murmur");
        cluster = new TestCluster(data, List.of("a"), files.settings());
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).credentials("alice", "alicealice"));
        cluster.start("a", clock, files.certificate("a"));
        cluster.awaitLinks();
        other = cluster.client();
    }

    @AfterEach
    void verifyServingAndStop() throws IOException {
        log.close();
        try (TestCluster stopping = cluster;
                MurmurClient client = other) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("meanwhile", "served by " + stopping.port("a"));
            assertThat(cache.get("meanwhile")).isPresent();
            assertThat(client.connectedNodeCount()).isEqualTo(1);
        }
    }

    private MurmurClient client(UnaryOperator<MurmurClient.Builder> customizer) {
        return customizer
                .apply(MurmurClient.builder()
                        .seed("127.0.0.1:" + cluster.port("a"))
                        .clientName("visitor")
                        // Checking a password takes seconds on a busy machine.
                        .startTimeout(Duration.ofSeconds(20)))
                .build();
    }

    private MurmurException connectFailure(UnaryOperator<MurmurClient.Builder> customizer) {
        return catchThrowableOfType(
                MurmurException.class, () -> client(customizer).close());
    }

    /**
     * Waits for a rejection with the given reason. The start timeout is short because the client retries until then.
     */
    private static void awaitRejection(String reason, Supplier<MurmurClient.Builder> client) {
        Await.until("a rejection with: " + reason, () -> {
            MurmurException failure = catchThrowableOfType(
                    MurmurException.class,
                    () -> client.get()
                            .startTimeout(Duration.ofMillis(500))
                            .build()
                            .close());
            assertThat(failure).isNotNull();
            return String.valueOf(failure.getMessage()).contains(reason);
        });
    }

    // Accepted connections.

    @Test
    void transfersSmallAndLargeValuesOverTls() {
        try (MurmurClient client = client(b -> b.tls(files.file("ca.pem")).token(SecurityFiles.TOKEN))) {
            Cache<String, byte[]> cache = client.cache("default", Codec.string(), Codec.bytes());
            byte[] large = new byte[1 << 20];
            large[large.length - 1] = 7;
            RequestOptions longTimeout = RequestOptions.defaults().timeout(Duration.ofSeconds(20));

            cache.put("large", large, longTimeout);
            cache.put("small", new byte[] {1}, longTimeout);

            assertThat(cache.get("large", longTimeout).orElseThrow()).isEqualTo(large);
            assertThat(cache.get("small", longTimeout))
                    .hasValueSatisfying(v -> assertThat(v).containsExactly(1));
        }
    }

    @Test
    void enforcesUserPermissions() {
        UnaryOperator<MurmurClient.Builder> rita =
                b -> b.tls(files.file("ca.pem")).credentials("rita", "ritarita");
        try (MurmurClient reader = client(rita);
                MurmurClient robot = client(b -> b.tls(files.file("ca.pem")).token(SecurityFiles.TOKEN))) {
            Cache<String, String> ofReader = TestCluster.strings(reader);
            TestCluster.strings(robot).put("rights", "written");

            assertThat(ofReader.get("rights")).contains("written");
            assertThatThrownBy(() -> ofReader.put("rights", "overwritten"))
                    .isInstanceOf(UnauthorizedException.class)
                    .hasMessage("forbidden: user 'rita' may not write cache 'default'");
            assertThatThrownBy(() -> ofReader.delete("rights")).isInstanceOf(UnauthorizedException.class);
            assertThatThrownBy(() -> robot.cache("orders", Codec.string(), Codec.string())
                            .put("order", "1"))
                    .isInstanceOf(UnauthorizedException.class)
                    .hasMessageContaining("'robot' may not write cache 'orders'");
            assertThat(ofReader.get("rights")).contains("written");
        }
    }

    // Credentials.

    @Test
    void rejectsClientWithoutCredentials() {
        MurmurException failure = connectFailure(b -> b.tls(files.file("ca.pem")));

        assertThat(failure)
                .isInstanceOf(AuthenticationException.class)
                .hasMessageContaining("requires a user and password or a token");
        log.await("rejected client 'visitor' from 127.0.0.1", "requires a user and password");
    }

    @Test
    void wrongPasswordAndUnknownUserGetSameError() {
        MurmurException wrong = connectFailure(b -> b.tls(files.file("ca.pem")).credentials("alice", "guessed"));
        MurmurException unknown =
                connectFailure(b -> b.tls(files.file("ca.pem")).credentials("mallory", "guessed"));

        assertThat(wrong)
                .isInstanceOf(AuthenticationException.class)
                .hasMessageContaining("wrong user or password")
                .hasMessageNotContaining("guessed");
        assertThat(unknown).isInstanceOf(AuthenticationException.class).hasMessage(wrong.getMessage());
        log.await("rejected client 'visitor' as user 'alice' from 127.0.0.1", "wrong user or password");
        log.await("as user 'mallory'", "wrong user or password");
        assertThat(log.lines()).noneMatch(line -> line.contains("guessed"));
    }

    @Test
    void rejectsUnknownToken() {
        MurmurException failure =
                connectFailure(b -> b.tls(files.file("ca.pem")).token("not-this-one"));

        assertThat(failure).isInstanceOf(AuthenticationException.class).hasMessageContaining("unknown token");
        log.await("rejected client 'visitor' from 127.0.0.1", "unknown token");
        assertThat(log.lines()).noneMatch(line -> line.contains("not-this-one"));
    }

    // TLS on one side only.

    @Test
    void rejectsPlaintextClientWithExplanation() {
        awaitRejection("this port requires TLS", () -> MurmurClient.builder().seed("127.0.0.1:" + cluster.port("a")));
        log.await("rejected 127.0.0.1", "this port requires TLS");
    }

    @Test
    void clientNeverSendsCredentialsWithoutTls() {
        assertThatThrownBy(() -> client(b -> b.credentials("alice", "alicealice")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("requires TLS");
        assertThatThrownBy(() -> client(b -> b.token(SecurityFiles.TOKEN))).hasMessageContaining("requires TLS");
    }

    @Test
    void closesConnectionOnOtherPlaintextProtocol() throws IOException {
        try (RawConnection connection = new RawConnection(cluster.port("a"))) {
            connection.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

            assertThat(connection.receive()).isInstanceOf(Handshake.Rejected.class);
            assertThat(connection.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void explainsTlsFailureOnPlaintextPort() throws Exception {
        try (TestCluster plain = TestCluster.started(folder.resolve("plain"), "p")) {
            awaitRejection(
                    "it closed the connection during the TLS handshake: TLS is disabled there",
                    () -> MurmurClient.builder()
                            .seed("127.0.0.1:" + plain.port("p"))
                            .tls(files.file("ca.pem")));
            log.await("rejected 127.0.0.1", "it speaks TLS, and this side does not");
            try (MurmurClient client = plain.client()) {
                TestCluster.strings(client).put("key", "value");
            }
        }
    }

    @Test
    @Tag("slow")
    void closesConnectionOnTlsHandshakeTimeout() throws IOException {
        try (RawConnection silent = new RawConnection(cluster.port("a"));
                RawConnection halfway = new RawConnection(cluster.port("a"))) {
            halfway.send(new byte[] {22, 3, 1, 1, 0, 1});
            Await.until(
                    "both are accepted besides the other client",
                    () -> cluster.node("a").server().connections() == 3);
            clock.setSkipped(Duration.ofSeconds(10));

            assertThat(silent.isClosedByPeer()).isTrue();
            halfway.awaitClosed();
        }
        log.await("rejected 127.0.0.1", "no handshake received within 10 s");
    }

    // Node certificates, validated by clients.

    @Test
    void clientRejectsNodeWithUntrustedCa() {
        MurmurException failure =
                connectFailure(b -> b.tls(files.file("clients-ca.pem")).credentials("alice", "alicealice"));

        assertThat(failure).hasMessageContaining("its certificate is not signed by a trusted CA");
        log.await("rejected 127.0.0.1", "it rejected our certificate", "certificate_unknown");
    }

    @Test
    void clientRejectsCertificateForDifferentHost() {
        MurmurException failure = catchThrowableOfType(
                MurmurException.class,
                () -> MurmurClient.builder()
                        .seed("localhost:" + cluster.port("a"))
                        .tls(files.file("ca.pem"))
                        .credentials("alice", "alicealice")
                        .startTimeout(Duration.ofSeconds(5))
                        .build());

        assertThat(failure)
                .hasMessageContaining("its certificate is for another host")
                .hasMessageContaining("localhost");
        log.await("rejected 127.0.0.1", "it rejected our certificate");
    }

    /** Uses a bare TLS server, because a node's certificate can expire at run time but must be valid at startup. */
    @Test
    void clientRejectsExpiredCertificateAndSendsAlert() throws Exception {
        Tls.Identity expired = files.ca().issue("expired-node", TestCertificateAuthority::expired);
        EventLoopGroup loops = Transport.loops(1, "expired");
        BlockingQueue<TlsFailure> failures = new LinkedBlockingQueue<>();
        SslContext context = Tls.serverContextBuilder(expired).build();
        Channel server = new ServerBootstrap()
                .group(loops)
                .channel(Transport.serverChannel())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(context.newHandler(channel.alloc()), new TlsFailureRecorder(failures));
                    }
                })
                .bind("127.0.0.1", 0)
                .syncUninterruptibly()
                .channel();
        try {
            int port = ((InetSocketAddress) server.localAddress()).getPort();
            MurmurException failure = catchThrowableOfType(
                    MurmurException.class,
                    () -> MurmurClient.builder()
                            .seed("127.0.0.1:" + port)
                            .tls(files.file("ca.pem"))
                            .build());

            assertThat(failure).hasMessageContaining("has expired");
            assertThat(failures.poll(10, TimeUnit.SECONDS))
                    .isEqualTo(new TlsFailure("it rejected our certificate (certificate_expired)", true));
        } finally {
            server.close().syncUninterruptibly();
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    private static final class TlsFailureRecorder extends ChannelInboundHandlerAdapter {
        private final BlockingQueue<TlsFailure> failures;

        TlsFailureRecorder(BlockingQueue<TlsFailure> failures) {
            this.failures = failures;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
                TlsFailure failure = TlsFailure.of(handshake.cause());
                if (failure != null) {
                    failures.add(failure);
                }
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            // The failure is also delivered as a user event.
        }
    }

    // Peer certificates, validated by the node.

    /** Connects with the given identity and TLS context. Returns the rejection reason, or null if accepted. */
    private @Nullable String rejectionReason(@Nullable NodeId nodeId, SslContext context) throws InterruptedException {
        return rejectionReason(
                "127.0.0.1:" + cluster.port("a"),
                nodeId,
                (channel, host, port) -> context.newHandler(channel.alloc(), host, port));
    }

    public static @Nullable String rejectionReason(String address, @Nullable NodeId nodeId, ClientTlsFactory tls)
            throws InterruptedException {
        EventLoopGroup loops = Transport.loops(1, "dialling");
        BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
        Bootstrap bootstrap = new Bootstrap().channel(Transport.channel());
        Handshake.Hello hello = new Handshake.Hello(ClusterVersion.SUPPORTED, "murmur", nodeId, "visitor");
        Connection connection = new Connection(
                address,
                new ConnectionSettings(
                        () -> hello,
                        null,
                        welcome -> null,
                        bootstrap,
                        tls,
                        new SystemClock(),
                        PeerMessageCodec::new,
                        new WireWriter()),
                loops.next(),
                1 << 20,
                new Connection.Listener() {
                    @Override
                    public void onGoAway() {
                        throw new AssertionError("no node stops here");
                    }

                    @Override
                    public void onReady(Handshake.Welcome welcome) {
                        outcomes.add("");
                    }

                    @Override
                    public void onDisconnected(String reason, boolean wasReady) {
                        outcomes.add(reason);
                    }

                    @Override
                    public void onMessage(Message message) {}
                });
        try {
            loops.execute(connection::connect);
            String first = outcomes.poll(20, TimeUnit.SECONDS);
            if (first == null) {
                throw new AssertionError("neither accepted nor rejected");
            }
            return first.isEmpty() ? null : first;
        } finally {
            loops.submit(connection::close).syncUninterruptibly();
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    private static List<X509Certificate> trusted() {
        return List.of(files.ca().root());
    }

    @Test
    void acceptsPeerWithValidCertificate() throws Exception {
        assertThat(rejectionReason(
                        NON_MEMBER, Tls.clientContext(trusted(), files.ca().issue("b"))))
                .isNull();
    }

    @Test
    void rejectsPeerWithoutCertificate() throws Exception {
        assertThat(rejectionReason(NON_MEMBER, Tls.clientContext(trusted(), null)))
                .contains("tls.peer-trust")
                .contains("none was presented");
        log.await("rejected node 'visitor' from 127.0.0.1", "none was presented");
    }

    @Test
    void nodeCertificateDoesNotAuthenticateClient() throws Exception {
        assertThat(rejectionReason(null, Tls.clientContext(trusted(), files.ca().issue("b"))))
                .contains("requires a user");
    }

    /** The JDK withholds a certificate from a CA that the server did not request, but other TLS clients may send it. */
    @Test
    void rejectsPeerWithUntrustedCa() throws Exception {
        Tls.Identity foreign = new TestCertificateAuthority(folder, "foreign-ca").issue("foreign");

        assertThat(rejectionReason(NON_MEMBER, contextAlwaysPresenting(foreign)))
                .startsWith("it rejected our certificate");
        log.await("rejected 127.0.0.1", "its certificate is not signed by a trusted CA");
        assertThat(rejectionReason(NON_MEMBER, Tls.clientContext(trusted(), foreign)))
                .contains("none was presented");
    }

    @Test
    void rejectsPeerWithExpiredCertificate() throws Exception {
        Tls.Identity expired = files.ca().issue("expired", TestCertificateAuthority::expired);

        assertThat(rejectionReason(NON_MEMBER, contextAlwaysPresenting(expired)))
                .startsWith("it rejected our certificate");
        log.await("rejected 127.0.0.1", "its certificate, or that of its CA, has expired");
    }

    private static SslContext contextAlwaysPresenting(Tls.Identity identity) throws IOException {
        return SslContextBuilder.forClient()
                .trustManager(trusted())
                .keyManager(new FixedKeyManager(identity))
                .build();
    }

    /** A key manager that presents its certificate regardless of the issuers that the server accepts. */
    private static final class FixedKeyManager extends X509ExtendedKeyManager {
        private final Tls.Identity identity;

        FixedKeyManager(Tls.Identity identity) {
            this.identity = identity;
        }

        @Override
        public String chooseEngineClientAlias(String[] kinds, Principal[] issuers, SSLEngine engine) {
            return "own";
        }

        @Override
        public String chooseClientAlias(String[] kinds, Principal[] issuers, Socket socket) {
            return "own";
        }

        @Override
        public String[] getClientAliases(String kind, Principal[] issuers) {
            return new String[] {"own"};
        }

        @Override
        public String[] getServerAliases(String kind, Principal[] issuers) {
            return new String[0];
        }

        @Override
        public @Nullable String chooseServerAlias(String kind, Principal[] issuers, Socket socket) {
            return null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return identity.chain().toArray(X509Certificate[]::new);
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return identity.key();
        }
    }
}
