/**
 * Frames, TLS and connections, which nodes and clients have in common. Not for use from outside.
 *
 * <ul>
 *   <li>{@link io.murmur.transport.FrameDecoder}: from bytes to messages.
 *   <li>{@link io.murmur.transport.Outbox}: from messages to bytes, many in one write; {@link
 *       io.murmur.transport.LongWrite}: one long value.
 *   <li>{@link io.murmur.transport.Connection}: a connection that comes back; {@link io.murmur.transport.Opening}: what it is
 *       opened with.
 *   <li>{@link io.murmur.transport.ClientBuffers}: the total limit on memory held for slow clients.
 *   <li>{@link io.murmur.transport.AcceptLimit}: the limit on the open sockets of a port.
 *   <li>{@link io.murmur.transport.Tls}: TLS as Murmur speaks it; {@link io.murmur.transport.Pem}: its files; {@link
 *       io.murmur.transport.TlsFailure}: what went wrong with it, for people.
 *   <li>{@link io.murmur.transport.Transport}, {@link io.murmur.transport.SystemClock}: what the platform has.
 * </ul>
 */
@NullMarked
package io.murmur.transport;

import org.jspecify.annotations.NullMarked;
