/**
 * The binary encoding of the client protocol, and the primitives that the peer protocol and the file formats reuse.
 *
 * <p>A frame is
 *
 * <pre>
 *   length   4 bytes, big-endian: how many bytes follow the checksum, 1 to the receiver's limit
 *   checksum 4 bytes: CRC32C of what follows
 *   type     1 byte, from the Wire annotation of the message
 *   id       8 bytes: matches a reply to its request
 *   epoch    varint, in requests and replies
 *   timeout  varint, in requests: microseconds left until the deadline
 *   ...      the message's own fields
 * </pre>
 *
 * <ul>
 *   <li>{@link WireWriter}, {@link WireReader}: numbers, bytes and text.
 *   <li>{@link MessageCodec}: frames. It uses {@code ClientFormat}, which is generated from the records of the
 *       messages as {@link io.murmur.protocol.schema.Wire} describes.
 *   <li>{@link CellCodec}, {@link RingCodec}: versions, keys, cells and rings, in messages and in files.
 *   <li>{@link HeaderCodec}, {@link FieldCodec}: fields that several message families share.
 *   <li>{@link MalformedException}: the only exception that decoding throws.
 * </ul>
 */
@NullMarked
package io.murmur.protocol.wire;

import org.jspecify.annotations.NullMarked;
