/**
 * The operations on keys that all commands are built from, defined by {@link io.murmur.redis.keyspace.Keyspace}.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.keyspace.ClusterKeyspace} executes them in the cluster.
 *   <li>{@link io.murmur.redis.keyspace.StagedKeyspace} executes them in memory for a transaction or a script, and
 *       {@link io.murmur.redis.keyspace.StagedCall} passes it to the engine, which commits it.
 *   <li>{@link io.murmur.redis.keyspace.CallKeyspace} picks one of the two for each call.
 *   <li>{@link io.murmur.redis.keyspace.BlockingCall} repeats a blocking command when one of its keys changes.
 *   <li>{@link io.murmur.redis.keyspace.CollectionParts} reads a large reply from a collection while it is sent.
 * </ul>
 */
@NullMarked
package io.murmur.redis.keyspace;

import org.jspecify.annotations.NullMarked;
