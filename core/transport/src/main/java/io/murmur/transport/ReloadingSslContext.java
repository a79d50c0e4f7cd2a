package io.murmur.transport;

import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyManagementException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A client's TLS context that reloads its PEM files when they change. It checks them whenever it is asked for an engine
 * or a socket factory, which performs blocking I/O; event loops use {@link Tls#clientFactory} instead. A reload discards
 * all sessions, so none that a removed CA has authenticated can be resumed. Needs no closing. Thread-safe.
 */
public final class ReloadingSslContext extends SSLContext {

    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Polls the files for event loops. Its threads end when they are idle. */
    private static final Executor POLLER = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            3,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new DefaultThreadFactory("murmur-certificates", true));

    /** Reads a private key. */
    public interface KeyReader {
        PrivateKey read(Path file) throws IOException;
    }

    private record Loaded(SSLContext context, Trust trust) {}

    private final FileReloader<Loaded> files;
    private final AtomicBoolean isPolling = new AtomicBoolean();
    private volatile long polledNanos = System.nanoTime();

    private ReloadingSslContext(FileReloader<Loaded> files) {
        super(
                new Delegate(files),
                files.current().context().getProvider(),
                files.current().context().getProtocol());
        this.files = files;
    }

    /**
     * Creates a context that trusts the CAs in a file.
     *
     * @throws IOException if the file is unreadable or contains no certificate
     */
    public static SSLContext of(Path trust) throws IOException {
        return new ReloadingSslContext(new FileReloader<>("CA certificates", List.of(trust), () -> {
            List<X509Certificate> authorities = Pem.certificates(trust);
            return new Loaded(Tls.context(authorities), Trust.of(authorities, null));
        }));
    }

    /**
     * Creates a context that also presents a client certificate.
     *
     * @param trust null to trust the JDK's CAs
     * @throws IOException if a file is unusable, or the key does not belong to the certificate
     */
    public static SSLContext of(@Nullable Path trust, Path certificate, Path key, KeyReader keys) throws IOException {
        List<Path> paths =
                Stream.of(trust, certificate, key).filter(Objects::nonNull).toList();
        return new ReloadingSslContext(new FileReloader<>("certificates", paths, () -> {
            List<X509Certificate> authorities = trust == null ? null : Pem.certificates(trust);
            Tls.Identity identity = new Tls.Identity(keys.read(key), Pem.certificates(certificate));
            if (!identity.hasMatchingKey()) {
                throw new IOException(key + " is not the key of the first certificate in " + certificate);
            }
            return new Loaded(
                    Tls.context(authorities, identity),
                    Trust.of(authorities == null ? List.of() : authorities, identity));
        }));
    }

    /** Checks the files, and returns a factory that never blocks. Its connections have a {@link TrustMonitor}. */
    ClientTlsFactory clientFactory() {
        files.reloadIfChanged();
        return (channel, host, port) -> {
            Loaded used = latest();
            SslHandler tls = Tls.clientHandler(used.context(), host, port);
            TrustMonitor.start(channel, tls, used.trust(), () -> latest().trust());
            return tls;
        };
    }

    /** Returns what was loaded last, and starts a poll in the background if one is due. */
    private Loaded latest() {
        long now = System.nanoTime();
        if (now - polledNanos >= POLL_NANOS && isPolling.compareAndSet(false, true)) {
            polledNanos = now;
            POLLER.execute(() -> {
                try {
                    files.refresh();
                } finally {
                    isPolling.set(false);
                }
            });
        }
        return files.current();
    }

    /** Forwards to the context for the current contents of the files. */
    private static final class Delegate extends SSLContextSpi {

        private final FileReloader<Loaded> files;

        Delegate(FileReloader<Loaded> files) {
            this.files = files;
        }

        private SSLContext context() {
            files.reloadIfChanged();
            return files.current().context();
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("this context is initialized from files");
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return context().getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return context().getServerSocketFactory();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return context().createSSLEngine();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return context().createSSLEngine(host, port);
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return context().getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return context().getClientSessionContext();
        }
    }
}
