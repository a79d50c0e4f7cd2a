package io.murmur.cli;

import io.murmur.security.PrivateKeys;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A certificate authority (CA) that issues node certificates with P-256 keys, following RFC 5280. Immutable. */
record CertificateAuthority(PrivateKey key, X509Certificate certificate) {

    private static final Duration LIFETIME = Duration.ofDays(3650);

    /** Certificates are backdated by this time, so that a host with a slower clock accepts them. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofHours(1);

    private static final SecureRandom RANDOM = new SecureRandom();

    /** Creates a self-signed CA that is valid for ten years. */
    static CertificateAuthority create() throws IOException, GeneralSecurityException {
        KeyPair keys = newKeys();
        X500Principal name = new X500Principal("CN=Murmur CA");
        X509v3CertificateBuilder builder = builder(name, name, keys, LIFETIME)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        return new CertificateAuthority(keys.getPrivate(), sign(builder, keys.getPrivate()));
    }

    /**
     * Reads a CA from PEM files. The file of certificates may also contain other CAs.
     *
     * @throws IOException if a file is unreadable, or no certificate matches the key
     */
    static CertificateAuthority read(Path keyFile, Path certificates) throws IOException {
        PrivateKey key = PrivateKeys.read(keyFile);
        for (X509Certificate certificate : Pem.certificates(certificates)) {
            if (new Tls.Identity(key, List.of(certificate)).hasMatchingKey()) {
                return new CertificateAuthority(key, certificate);
            }
        }
        throw new IOException(keyFile + " is not the key of " + certificates + "; restore both from a backup");
    }

    /** Returns the number of whole days until this CA expires. */
    long remainingDays() {
        return Duration.between(Instant.now(), certificate.getNotAfter().toInstant())
                .toDays();
    }

    /**
     * Creates a node's key, and a certificate for both the server and the client role.
     *
     * @param names the host names and IP addresses for which the certificate is valid
     */
    Tls.Identity issue(String node, Collection<String> names, Duration lifetime)
            throws IOException, GeneralSecurityException {
        KeyPair keys = newKeys();
        GeneralName[] alternatives = names.stream()
                .map(name ->
                        new GeneralName(IPAddress.isValid(name) ? GeneralName.iPAddress : GeneralName.dNSName, name))
                .distinct()
                .toArray(GeneralName[]::new);
        KeyPurposeId[] roles = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        var issuerId = new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(certificate.getPublicKey());
        X500Principal subject = new X500Principal("CN=" + node);
        X509v3CertificateBuilder builder = builder(certificate.getSubjectX500Principal(), subject, keys, lifetime)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(roles))
                .addExtension(Extension.authorityKeyIdentifier, false, issuerId)
                .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(alternatives));
        return new Tls.Identity(keys.getPrivate(), List.of(sign(builder, key)));
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static X509v3CertificateBuilder builder(
            X500Principal issuer, X500Principal subject, KeyPair keys, Duration lifetime)
            throws IOException, GeneralSecurityException {
        Date from = Date.from(Instant.now().minus(CLOCK_TOLERANCE));
        Date to = Date.from(Instant.now().plus(lifetime));
        var keyId = new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic());
        return new JcaX509v3CertificateBuilder(issuer, new BigInteger(128, RANDOM), from, to, subject, keys.getPublic())
                .addExtension(Extension.subjectKeyIdentifier, false, keyId);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException {
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("the CA needs an EC key: " + e.getMessage(), e);
        }
    }
}
