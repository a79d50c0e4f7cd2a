package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Creates TLS 1.3 contexts with the JDK provider and hostname verification. TLS 1.2 is disabled because it lets a
 * client force unlimited renegotiations.
 */
public final class Tls {

    private static final String PROTOCOL = "TLSv1.3";

    private Tls() {}

    /** A private key and its certificate chain, leaf first. */
    public record Identity(PrivateKey key, List<X509Certificate> chain) {

        private static final byte[] PROBE = {1, 2, 3, 4};

        /** Returns whether the key belongs to the first certificate. If it does not, every handshake fails. */
        public boolean hasMatchingKey() {
            String algorithm = switch (key.getAlgorithm()) {
                case "RSA" -> "SHA256withRSA";
                case "EC" -> "SHA256withECDSA";
                default -> key.getAlgorithm();
            };
            try {
                Signature signing = Signature.getInstance(algorithm);
                signing.initSign(key);
                signing.update(PROBE);
                byte[] signature = signing.sign();
                signing.initVerify(chain.get(0).getPublicKey());
                signing.update(PROBE);
                return signing.verify(signature);
            } catch (GeneralSecurityException e) {
                // The keys use different algorithms, such as RSA and EC.
                return false;
            }
        }
    }

    /**
     * Creates a context for outbound connections.
     *
     * @param trust the trusted CA certificates, or null for the JDK's trust store
     * @param identity the client certificate to present on request, or null
     */
    public static SslContext clientContext(@Nullable Collection<X509Certificate> trust, @Nullable Identity identity)
            throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient().endpointIdentificationAlgorithm("HTTPS");
        if (trust != null) {
            builder.trustManager(trust);
        }
        if (identity != null) {
            builder.keyManager(identity.key(), identity.chain());
        }
        return withDefaults(builder).build();
    }

    /** Returns a context builder for inbound connections. */
    public static SslContextBuilder serverContextBuilder(Identity identity) {
        return withDefaults(SslContextBuilder.forServer(identity.key(), identity.chain()));
    }

    private static SslContextBuilder withDefaults(SslContextBuilder builder) {
        return builder.sslProvider(SslProvider.JDK).protocols(PROTOCOL);
    }

    /** Creates a JDK context for clients that do not use Netty. */
    public static SSLContext context(Collection<X509Certificate> trust) {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(null, new TrustManager[] {trustManager(trust)}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support TLS 1.3", e);
        }
    }

    /** Creates a JDK context that presents a client certificate. If {@code trust} is null, it trusts the JDK's CAs. */
    public static SSLContext context(@Nullable Collection<X509Certificate> trust, Identity identity)
            throws SSLException {
        return ((JdkSslContext) clientContext(trust, identity)).context();
    }

    /**
     * Returns a factory of handlers that use a JDK context, with TLS 1.3 and hostname verification. May block if the
     * context is a {@link ReloadingSslContext}.
     */
    public static ClientTlsFactory clientFactory(SSLContext context) {
        return context instanceof ReloadingSslContext reloading
                ? reloading.clientFactory()
                : (channel, host, port) -> clientHandler(context, host, port);
    }

    static SslHandler clientHandler(SSLContext context, String host, int port) {
        SSLEngine engine = context.createSSLEngine(host, port);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {PROTOCOL});
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return new SslHandler(engine);
    }

    /** Returns whether a connection uses TLS. For an inbound one, that is known once its first byte has arrived. */
    public static boolean isUsedBy(Channel channel) {
        return channel.pipeline().get(SslHandler.class) != null;
    }

    /** Creates a trust manager that accepts certificates issued by the given CAs. */
    public static X509TrustManager trustManager(Collection<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            int number = 0;
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("authority-" + number++, authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            for (TrustManager manager : factory.getTrustManagers()) {
                if (manager instanceof X509TrustManager found) {
                    return found;
                }
            }
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot create an in-memory trust store", e);
        }
        throw new IllegalStateException("this JDK has no X.509 trust manager");
    }
}
