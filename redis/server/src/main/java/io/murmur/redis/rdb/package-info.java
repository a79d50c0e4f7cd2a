/**
 * Redis' serialization format (RDB), used by dump files and by {@code DUMP} and {@code RESTORE}.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.rdb.RdbFile} reads a dump file. {@link io.murmur.redis.rdb.DumpPayload} is one value
 *       with its version and checksum, and {@link io.murmur.redis.rdb.LibraryPayload} is the result of {@code FUNCTION
 *       DUMP}.
 *   <li>{@link io.murmur.redis.rdb.ValueReader} decodes every type and encoding, using
 *       {@link io.murmur.redis.rdb.RdbReader}, {@link io.murmur.redis.rdb.Listpack},
 *       {@link io.murmur.redis.rdb.Ziplist}, {@link io.murmur.redis.rdb.Zipmap} and
 *       {@link io.murmur.redis.rdb.Intset}.
 *   <li>{@link io.murmur.redis.rdb.ValueWriter} writes the plain encodings of an
 *       {@link io.murmur.redis.rdb.RdbDialect}, for payloads and for {@link io.murmur.redis.rdb.RdbFileWriter}.
 * </ul>
 *
 * <p>The parser of redis-replicator is not used: it allocates whatever length a payload claims before it has seen the
 * bytes, and payloads come from untrusted clients.
 */
@NullMarked
package io.murmur.redis.rdb;

import org.jspecify.annotations.NullMarked;
