package io.murmur.security;

import java.nio.file.Path;

/** The paths of the TLS and users files, which have not been validated yet. */
public record SecuritySettings(Path certificate, Path key, Path trust, Path peerTrust, Path users) {}
