package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.transport.Tls;
import io.murmur.transport.Trust;
import io.murmur.transport.TrustMonitor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the monitor of an inbound connection in simulated time. */
class TrustMonitorTest {

    private final EmbeddedChannel server = new EmbeddedChannel();
    private final EmbeddedChannel client = new EmbeddedChannel();
    private final List<TrustMonitor.Event> events = new ArrayList<>();

    @Test
    void closesConnectionOnlyAfterItsOwnCaIsRemoved(@TempDir Path folder) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority(folder, "ca");
        X509Certificate other = new TestCertificateAuthority(folder, "other").root();
        AtomicReference<Trust> trust = new AtomicReference<>(Trust.of(List.of(ca.root(), other), null));
        connect(ca, trust);

        trust.set(Trust.of(List.of(ca.root()), null));
        elapse(2 * TrustMonitor.GRACE_SECONDS);
        assertThat(events).isEmpty();

        trust.set(Trust.of(List.of(other), null));
        elapse(TrustMonitor.GRACE_SECONDS);
        assertThat(events).containsExactly(TrustMonitor.Event.DISTRUSTED);
        assertThat(server.isOpen()).isTrue();

        elapse(1);
        assertThat(server.isOpen()).isFalse();
        server.finishAndReleaseAll();
        client.finishAndReleaseAll();
    }

    private void connect(TestCertificateAuthority ca, AtomicReference<Trust> trust) throws Exception {
        Tls.Identity identity = ca.issue("a");
        SslHandler tls = Tls.serverContextBuilder(identity)
                .trustManager(ca.root())
                .clientAuth(ClientAuth.REQUIRE)
                .build()
                .newHandler(server.alloc());
        server.freezeTime();
        TrustMonitor.start(server, tls, trust.getPlain(), trust::getPlain);
        server.pipeline().addLast(tls, new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (event instanceof TrustMonitor.Event outdated) {
                    events.add(outdated);
                }
            }
        });
        client.pipeline()
                .addLast(Tls.clientContext(List.of(ca.root()), identity).newHandler(client.alloc(), "127.0.0.1", 1));
        while (!client.outboundMessages().isEmpty()) {
            server.writeInbound(client.<ByteBuf>readOutbound());
            while (!server.outboundMessages().isEmpty()) {
                client.writeInbound(server.<ByteBuf>readOutbound());
            }
        }
        assertThat(tls.handshakeFuture().isSuccess()).isTrue();
    }

    private void elapse(long seconds) {
        for (long second = 0; second < seconds; second++) {
            server.advanceTimeBy(1, TimeUnit.SECONDS);
            server.runPendingTasks();
        }
    }
}
