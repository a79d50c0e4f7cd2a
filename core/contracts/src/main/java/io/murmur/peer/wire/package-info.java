/**
 * The binary encoding of the peer protocol. {@link PeerMessageCodec} uses {@code PeerFormat}, which is generated from
 * the records of the messages. The other classes handle irregular fields.
 *
 * <p>The frame format is described in {@link io.murmur.protocol.wire}.
 */
@NullMarked
package io.murmur.peer.wire;

import org.jspecify.annotations.NullMarked;
