package io.murmur.security;

import io.murmur.transport.FileReloader;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import io.murmur.transport.Trust;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLException;

/**
 * A node's validated certificates and TLS contexts. Immutable; {@link FileReloader} loads a new instance when the files
 * change.
 *
 * @param chain this node's certificate, followed by any intermediates
 * @param serverContext the context for the cluster and Redis ports; a client certificate must be valid if presented
 * @param httpContext the context for the HTTP port, which never requires a certificate, because health probes have none
 * @param clientContext the context for outbound connections to other nodes
 * @param inbound the CAs of all clients and nodes
 * @param inboundPeers the CAs of nodes
 * @param outbound the CAs of nodes, and this node's certificate
 */
record Certificates(
        List<X509Certificate> chain,
        SslContext serverContext,
        SslContext httpContext,
        SslContext clientContext,
        Trust inbound,
        Trust inboundPeers,
        Trust outbound) {

    /**
     * Loads and validates the certificate, key and trust files.
     *
     * @throws IOException if a file is unreadable or the files do not match; the message states the remedy
     */
    static Certificates load(SecuritySettings files, Instant now) throws IOException {
        List<X509Certificate> chain = Pem.certificates(files.certificate());
        X509Certificate certificate = chain.get(0);
        Tls.Identity identity = new Tls.Identity(PrivateKeys.read(files.key()), chain);
        if (!identity.hasMatchingKey()) {
            throw new IOException(files.key() + " (tls.key) is not the key of the first certificate in "
                    + files.certificate() + " (tls.certificate)");
        }
        try {
            certificate.checkValidity(Date.from(now));
        } catch (CertificateException e) {
            throw new IOException(
                    files.certificate() + " (tls.certificate) is valid from "
                            + certificate.getNotBefore().toInstant() + " to "
                            + certificate.getNotAfter().toInstant()
                            + ", which excludes the current time; renew it or check the clock",
                    e);
        }
        List<X509Certificate> trusted = Pem.certificates(files.trust());
        List<X509Certificate> peerAuthorities = Pem.certificates(files.peerTrust());
        Trust peers = Trust.of(peerAuthorities, null);
        try {
            // Validate the chain as peers will, in both the server and the client role.
            X509Certificate[] presented = chain.toArray(X509Certificate[]::new);
            peers.manager().checkServerTrusted(presented, Trust.ANY_KEY_EXCHANGE);
            peers.manager().checkClientTrusted(presented, Trust.ANY_KEY_EXCHANGE);
        } catch (CertificateException e) {
            throw new IOException(
                    files.certificate() + " (tls.certificate) would be rejected by the other nodes, which trust "
                            + files.peerTrust() + ": " + e.getMessage(),
                    e);
        }
        if (files.requiresClientCertificate() && peerAuthorities.containsAll(trusted)) {
            throw new IOException(
                    "tls.require-client-certificate needs separate CAs, or every client could act as a node;"
                            + " put the clients' CA in tls.trust, and only the nodes' CA in tls.peer-trust");
        }
        Set<X509Certificate> accepted = new LinkedHashSet<>(trusted);
        accepted.addAll(peerAuthorities);
        try {
            SslContextBuilder server = Tls.serverContextBuilder(identity).trustManager(accepted);
            SslContext optional = server.clientAuth(ClientAuth.OPTIONAL).build();
            return new Certificates(
                    chain,
                    files.requiresClientCertificate()
                            ? server.clientAuth(ClientAuth.REQUIRE).build()
                            : optional,
                    optional,
                    Tls.clientContext(peerAuthorities, identity),
                    Trust.of(accepted, null),
                    peers,
                    Trust.of(peerAuthorities, identity));
        } catch (SSLException e) {
            throw new IOException("TLS cannot be set up with " + files.certificate() + ": " + e.getMessage(), e);
        }
    }

    /** Returns the CAs of nodes that have issued a certificate of this node's chain, or are part of it. */
    List<X509Certificate> issuers() {
        return inboundPeers.authorities().stream()
                .filter(authority ->
                        chain.stream().anyMatch(link -> link.equals(authority) || hasSigned(authority, link)))
                .toList();
    }

    /** Returns the first to expire of this node's chain and the trusted CAs above it. */
    X509Certificate firstToExpire() {
        List<X509Certificate> path = new ArrayList<>(chain);
        for (int i = 0; i < path.size(); i++) {
            for (X509Certificate authority : inbound.authorities()) {
                if (!path.contains(authority) && hasSigned(authority, path.get(i))) {
                    path.add(authority);
                }
            }
        }
        return Collections.min(path, Comparator.comparing(X509Certificate::getNotAfter));
    }

    private static boolean hasSigned(X509Certificate authority, X509Certificate certificate) {
        if (!authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
