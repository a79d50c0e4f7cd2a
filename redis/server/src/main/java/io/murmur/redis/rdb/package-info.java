/**
 * Values in the form that Redis and Valkey give them in dump files and in the answers to DUMP, so that keys move between those and Murmur.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.rdb.DumpPayload}: a value with its version and its checksum, as DUMP answers it and RESTORE takes it.
 *   <li>{@link io.murmur.redis.rdb.ValueReader}: a value of any type and encoding, over {@link io.murmur.redis.rdb.RdbReader}, which reads lengths,
 *       strings and numbers of any stream, and over the packed encodings {@link io.murmur.redis.rdb.Listpack}, {@link
 *       io.murmur.redis.rdb.Ziplist}, {@link io.murmur.redis.rdb.Zipmap} and {@link io.murmur.redis.rdb.Intset}.
 *   <li>{@link io.murmur.redis.rdb.ValueWriter}: the plain encodings, which all of them read.
 *   <li>{@link io.murmur.redis.rdb.LibraryPayload}: libraries of functions, as FUNCTION DUMP answers them.
 * </ul>
 *
 * <p>Not the parser of redis-replicator: that makes room for whatever length a payload claims before it has seen the bytes, and payloads come from any client.
 */
@NullMarked
package io.murmur.redis.rdb;

import org.jspecify.annotations.NullMarked;
