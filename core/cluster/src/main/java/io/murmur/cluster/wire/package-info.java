/**
 * The binary encoding of the peer protocol. {@link PeerMessageCodec} delegates to one codec for each message family.
 * The frame format is described in {@link io.murmur.protocol.wire}.
 */
@NullMarked
package io.murmur.cluster.wire;

import org.jspecify.annotations.NullMarked;
