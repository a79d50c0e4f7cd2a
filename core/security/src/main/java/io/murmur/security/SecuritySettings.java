package io.murmur.security;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The paths of the TLS and users files, which have not been validated yet.
 *
 * @param users the file with this node's own users, or null
 * @param initialUsers the file with the cluster's first users, or null
 * @param requiresClientCertificate whether clients of the cluster and Redis ports must present a certificate
 * @param isOptional whether plaintext connections and anonymous clients are accepted too
 */
public record SecuritySettings(
        Path certificate,
        Path key,
        Path trust,
        Path peerTrust,
        @Nullable Path users,
        @Nullable Path initialUsers,
        boolean requiresClientCertificate,
        boolean isOptional) {}
