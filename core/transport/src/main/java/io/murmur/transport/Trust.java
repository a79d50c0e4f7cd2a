package io.murmur.transport;

import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificates on which one side of a TLS connection relies. Immutable.
 *
 * @param authorities the trusted CA certificates
 * @param manager verifies a certificate chain against the authorities
 * @param ownCertificate the client certificate of outbound connections, or null
 */
public record Trust(
        Set<X509Certificate> authorities,
        X509TrustManager manager,
        @Nullable X509Certificate ownCertificate) {

    /**
     * The {@code authType} for JDK trust managers that accepts any signing key. Only up to TLS 1.2 does the cipher
     * suite determine it.
     */
    public static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    /** Trusts the given CAs, and presents the identity's certificate if there is one. */
    public static Trust of(Collection<X509Certificate> authorities, Tls.@Nullable Identity identity) {
        return new Trust(
                Set.copyOf(authorities),
                Tls.trustManager(authorities),
                identity == null ? null : identity.chain().get(0));
    }

    /**
     * Verifies the certificate chain that the remote side has presented in a completed handshake.
     *
     * @throws SSLPeerUnverifiedException if it has presented none
     * @throws CertificateException if the chain has expired or does not lead to a trusted CA
     */
    public void verify(SSLEngine engine) throws SSLPeerUnverifiedException, CertificateException {
        Certificate[] presented = engine.getSession().getPeerCertificates();
        X509Certificate[] chain = Arrays.copyOf(presented, presented.length, X509Certificate[].class);
        if (engine.getUseClientMode()) {
            manager.checkServerTrusted(chain, ANY_KEY_EXCHANGE);
        } else {
            manager.checkClientTrusted(chain, ANY_KEY_EXCHANGE);
        }
    }
}
