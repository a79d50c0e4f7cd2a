/**
 * How messages are said in bytes.
 *
 * <p>A frame is
 *
 * <pre>
 *   length   4 bytes, big-endian: how many bytes follow the checksum, 1 to the receiver's limit
 *   checksum 4 bytes: CRC32C of what follows
 *   type     1 byte, see the codec of its family
 *   id       8 bytes: matches a reply to its request
 *   epoch    varint, of requests and replies
 *   budget   varint, of requests: microseconds left until the deadline
 *   ...      the message's own fields
 * </pre>
 *
 * <ul>
 *   <li>{@link io.murmur.protocol.wire.WireWriter}, {@link io.murmur.protocol.wire.WireReader}: numbers, bytes and text.
 *   <li>{@link io.murmur.protocol.wire.CellCodec}: versions, keys and cells; the commit log and the tables use it as well.
 *   <li>{@link io.murmur.protocol.wire.RingCodec}: rings, their changes and ballots; on disk as well.
 *   <li>{@link io.murmur.cluster.wire.GossipCodec}: gossip, and how many bytes it takes.
 *   <li>{@link io.murmur.protocol.wire.MessageCodec}: frames. Each family of messages has a codec of its own: {@link
 *       io.murmur.protocol.wire.HandshakeCodec}, {@link io.murmur.protocol.wire.ClientCodec}, {@link io.murmur.cluster.wire.PeerCodec}, {@link
 *       io.murmur.cluster.wire.SyncCodec}, {@link io.murmur.cluster.wire.RingMessageCodec}, {@link io.murmur.cluster.wire.TrackingCodec} with its {@link io.murmur.cluster.wire.PackedChanges}.
 *   <li>{@link io.murmur.protocol.wire.HeaderCodec}, {@link io.murmur.protocol.wire.FieldCodec}, {@link io.murmur.protocol.wire.FailureCodec}, {@link
 *       io.murmur.protocol.wire.OperationCodec}, {@link io.murmur.protocol.wire.TraceCodec}: what messages of several families have.
 *   <li>{@link io.murmur.protocol.wire.MalformedException}: what reading throws, and all that it throws.
 * </ul>
 */
@NullMarked
package io.murmur.protocol.wire;

import org.jspecify.annotations.NullMarked;
