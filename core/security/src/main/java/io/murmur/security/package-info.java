/**
 * Authentication, authorization and TLS for the ports of a node. With security off, a node has no
 * {@link io.murmur.security.Security} instance.
 *
 * <ul>
 *   <li>{@link io.murmur.security.Security} is the entry point. It loads the files named in
 *       {@link io.murmur.security.SecuritySettings}, and {@link io.murmur.transport.FileReloader} reloads them when they
 *       change.
 *   <li>{@link io.murmur.security.Users} is the parsed users file. Each {@link io.murmur.security.User} has a
 *       {@link io.murmur.security.SecretHash}, a set of {@link io.murmur.security.Permission}s for each cache,
 *       {@link io.murmur.security.KeyRules} and {@link io.murmur.security.ChannelRules}.
 *       {@link io.murmur.security.Authenticator} verifies credentials.
 *   <li>{@link io.murmur.security.ServerBootstraps} sets up a server socket. {@link io.murmur.security.TlsDetector}
 *       detects plain text on a TLS port, {@link io.murmur.security.Certificates} holds the key material, and
 *       {@link io.murmur.security.FairQueue} bounds the CPU time spent on TLS handshakes and password checks.
 *   <li>{@link io.murmur.security.InsecureClients} lists the clients without TLS or login while security is optional.
 *   <li>{@link io.murmur.security.RejectionLog} limits the rate of connection problems in the node's log.
 * </ul>
 */
@NullMarked
package io.murmur.security;

import org.jspecify.annotations.NullMarked;
