package io.murmur.node;

import io.murmur.transport.Tls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.UnaryOperator;

/** A certificate authority for tests that writes its certificates to a directory as PEM files. */
public final class TestCertificateAuthority {

    private final Path folder;
    private final X509Bundle root;

    /** Creates a self-signed root certificate with the given common name, and writes it to {@code <name>.pem}. */
    public TestCertificateAuthority(Path folder, String name) throws Exception {
        this.folder = folder;
        this.root = new CertificateBuilder()
                .ecp256()
                .subject("CN=" + name)
                .setIsCertificateAuthority(true)
                .notAfter(Instant.now().plus(3650, ChronoUnit.DAYS))
                .buildSelfSigned();
        Files.writeString(folder.resolve(name + ".pem"), root.getCertificatePEM());
    }

    public X509Certificate root() {
        return root.getCertificate();
    }

    /** Issues a one-year certificate for 127.0.0.1, and writes {@code <name>.pem} and {@code <name>.key}. */
    public Tls.Identity issue(String name) throws Exception {
        return issue(name, builder -> builder);
    }

    public Tls.Identity issue(String name, UnaryOperator<CertificateBuilder> changes) throws Exception {
        return issue(name, "127.0.0.1", changes);
    }

    /** Issues a certificate that is valid only for the given IP address. */
    public Tls.Identity issueFor(String name, String address) throws Exception {
        return issue(name, address, builder -> builder);
    }

    private Tls.Identity issue(String name, String address, UnaryOperator<CertificateBuilder> changes)
            throws Exception {
        Instant now = Instant.now();
        X509Bundle issued = changes.apply(new CertificateBuilder()
                        .ecp256()
                        .subject("CN=" + name)
                        .notBefore(now.minus(30, ChronoUnit.DAYS))
                        .notAfter(now.plus(365, ChronoUnit.DAYS))
                        .addSanIpAddress(address))
                .buildIssuedBy(root);
        // Replace the files as an operator would: first the certificate, then the key.
        Files.writeString(folder.resolve(name + ".pem"), issued.getCertificatePEM());
        Files.writeString(folder.resolve(name + ".key"), issued.getPrivateKeyPEM());
        return new Tls.Identity(issued.getKeyPair().getPrivate(), List.of(issued.getCertificate()));
    }

    public static CertificateBuilder expired(CertificateBuilder builder) {
        return builder.notAfter(Instant.now().minus(1, ChronoUnit.DAYS));
    }
}
