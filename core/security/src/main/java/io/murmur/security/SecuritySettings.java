package io.murmur.security;

import java.nio.file.Path;

/**
 * The paths of the TLS and users files, which have not been validated yet.
 *
 * @param requiresClientCertificate whether clients of the cluster and Redis ports must present a certificate
 * @param isOptional whether plaintext connections and anonymous clients are accepted too
 */
public record SecuritySettings(
        Path certificate,
        Path key,
        Path trust,
        Path peerTrust,
        Path users,
        boolean requiresClientCertificate,
        boolean isOptional) {}
