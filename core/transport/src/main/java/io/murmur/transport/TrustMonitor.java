package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Applies reloaded certificates to an open TLS connection, because TLS itself verifies them only in the handshake. It
 * fires an {@link Event} in the pipeline, and closes a connection whose CA was removed. Confined to the channel's event
 * loop.
 */
public final class TrustMonitor {

    /** The time in which an outdated connection must be replaced, and its requests completed. */
    public static final long GRACE_SECONDS = 5;

    private static final long CHECK_SECONDS = 1;

    /** The user events that report an outdated connection. Each may be fired more than once. */
    public enum Event {
        /** The local certificate was replaced, and the remote side may soon stop trusting the previous one. */
        OWN_CERTIFICATE_REPLACED,
        /** The remote side's CA was removed. The channel will be closed after {@link #GRACE_SECONDS}. */
        DISTRUSTED
    }

    /** The explanation of {@link Event#DISTRUSTED}, in which "it" is the remote side. */
    public static final String DISTRUSTED_REASON = "the CA of its certificate is no longer trusted";

    private final Channel channel;
    private final SSLEngine engine;
    private final Supplier<Trust> current;
    private Trust checked;

    private TrustMonitor(Channel channel, SSLEngine engine, Trust checked, Supplier<Trust> current) {
        this.channel = channel;
        this.engine = engine;
        this.checked = checked;
        this.current = current;
    }

    /**
     * Monitors a connection from the end of its handshake, unless the remote side presents no certificate.
     *
     * @param used the certificates with which the remote side is or was verified
     * @param current supplies the latest certificates without blocking
     */
    public static void start(Channel channel, SslHandler tls, Trust used, Supplier<Trust> current) {
        TrustMonitor monitor = new TrustMonitor(channel, tls.engine(), used, current);
        tls.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess() && monitor.hasRemoteCertificate()) {
                monitor.schedule();
            }
        });
    }

    private boolean hasRemoteCertificate() {
        try {
            return engine.getSession().getPeerCertificates().length > 0;
        } catch (SSLPeerUnverifiedException e) {
            return false;
        }
    }

    private void schedule() {
        cancelOnClose(channel.eventLoop()
                .scheduleWithFixedDelay(this::check, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS));
    }

    private void cancelOnClose(Future<?> timer) {
        channel.closeFuture().addListener(closed -> timer.cancel(false));
    }

    private void check() {
        Trust previous = checked;
        checked = current.get();
        if (checked.equals(previous)) {
            return;
        }
        // Other reloads must not end a connection whose certificate has merely expired since the handshake.
        if (!checked.authorities().containsAll(previous.authorities()) && !isTrusted()) {
            cancelOnClose(channel.eventLoop().schedule(() -> channel.close(), GRACE_SECONDS, TimeUnit.SECONDS));
            channel.pipeline().fireUserEventTriggered(Event.DISTRUSTED);
        } else if (!Objects.equals(checked.ownCertificate(), previous.ownCertificate())) {
            channel.pipeline().fireUserEventTriggered(Event.OWN_CERTIFICATE_REPLACED);
        }
    }

    private boolean isTrusted() {
        try {
            checked.verify(engine);
            return true;
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            return false;
        }
    }
}
