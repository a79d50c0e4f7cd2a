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
 *   <li>{@link io.murmur.kernel.wire.WireWriter}, {@link io.murmur.kernel.wire.WireReader}: numbers, bytes and text.
 *   <li>{@link io.murmur.kernel.wire.CellCodec}: versions, keys and cells; the commit log and the tables use it as well.
 *   <li>{@link io.murmur.kernel.wire.RingCodec}: rings, their changes and ballots; on disk as well.
 *   <li>{@link io.murmur.kernel.wire.GossipCodec}: gossip, and how many bytes it takes.
 *   <li>{@link io.murmur.kernel.wire.MessageCodec}: frames. Each family of messages has a codec of its own: {@link
 *       io.murmur.kernel.wire.HandshakeCodec}, {@link io.murmur.kernel.wire.ClientCodec}, {@link io.murmur.kernel.wire.PeerCodec}, {@link
 *       io.murmur.kernel.wire.SyncCodec}, {@link io.murmur.kernel.wire.RingMessageCodec}, {@link io.murmur.kernel.wire.TrackingCodec} with its {@link io.murmur.kernel.wire.PackedChanges}.
 *   <li>{@link io.murmur.kernel.wire.HeaderCodec}, {@link io.murmur.kernel.wire.FieldCodec}, {@link io.murmur.kernel.wire.FailureCodec}, {@link
 *       io.murmur.kernel.wire.OperationCodec}, {@link io.murmur.kernel.wire.TraceCodec}: what messages of several families have.
 *   <li>{@link io.murmur.kernel.wire.MalformedException}: what reading throws, and all that it throws.
 * </ul>
 */
@NullMarked
package io.murmur.kernel.wire;

import org.jspecify.annotations.NullMarked;
