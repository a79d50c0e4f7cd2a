/**
 * Framing, TLS and connections, shared by nodes and clients. This package is internal.
 * <ul>
 *   <li>{@link FrameDecoder} decodes inbound messages. {@link Outbox} batches outbound messages, and
 *       {@link LargeArrayWrite} sends a large value without copying it.
 *   <li>{@link Connection} is an outbound connection that reconnects automatically, configured by
 *       {@link ConnectionSettings}.
 *   <li>{@link ByteBudget} limits the memory of large requests, {@link ClientBuffers} the memory held for slow clients,
 *       and {@link AcceptLimit} the open sockets of a port.
 *   <li>{@link Tls} creates TLS contexts, {@link Pem} reads certificates, and {@link TlsFailure} explains TLS errors.
 *   <li>{@link FileReloader} reloads changed files, {@link ReloadingSslContext} uses it for clients, and
 *       {@link TrustMonitor} applies the new {@link Trust} to open connections.
 *   <li>{@link Transport} and {@link SystemClock} wrap the platform's sockets and clocks.
 * </ul>
 */
@NullMarked
package io.murmur.transport;

import org.jspecify.annotations.NullMarked;
