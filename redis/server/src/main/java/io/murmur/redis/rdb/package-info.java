/**
 * Values in the form that Redis and Valkey give them in dump files and in the answers to DUMP, so that keys move between those and Murmur.
 *
 * <ul>
 *   <li>{@link io.murmur.node.redis.dump.DumpPayload}: a value with its version and its checksum, as DUMP answers it and RESTORE takes it.
 *   <li>{@link io.murmur.node.redis.dump.ValueReader}: a value of any type and encoding, over {@link io.murmur.node.redis.dump.RdbReader}, which reads lengths,
 *       strings and numbers of any stream, and over the packed encodings {@link io.murmur.node.redis.dump.Listpack}, {@link
 *       io.murmur.node.redis.dump.Ziplist}, {@link io.murmur.node.redis.dump.Zipmap} and {@link io.murmur.node.redis.dump.Intset}.
 *   <li>{@link io.murmur.node.redis.dump.ValueWriter}: the plain encodings, which all of them read.
 *   <li>{@link io.murmur.node.redis.dump.LibraryPayload}: libraries of functions, as FUNCTION DUMP answers them.
 * </ul>
 *
 * <p>Not the parser of redis-replicator: that makes room for whatever length a payload claims before it has seen the bytes, and payloads come from any client.
 */
@NullMarked
package io.murmur.node.redis.dump;

import org.jspecify.annotations.NullMarked;
