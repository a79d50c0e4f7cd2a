/**
 * A Redis-compatible server (RESP2 and RESP3) on top of a Murmur cluster. {@link io.murmur.redis.RespPort} is the
 * entry point, and {@link io.murmur.redis.backend.Backend} is its only link to the node.
 *
 * <p>Each package depends only on packages above it in this list:
 *
 * <ul>
 *   <li>{@code backend}: the interfaces that the host implements.
 *   <li>{@code resp}, {@code rdb}: the wire protocol, and the format of dump files.
 *   <li>{@code session}: the state of a connection, and a command while it runs.
 *   <li>{@code command}: the command table and access checks.
 *   <li>{@code pubsub}: channels, keyspace notifications and client tracking.
 *   <li>{@code monitor}: statistics, the slow log and {@code MONITOR}.
 *   <li>{@code keyspace}: the operations on keys that commands are built from.
 *   <li>{@code value}: how hashes, lists, sets and sorted sets are stored.
 *   <li>{@code script}, {@code command.data}, {@code command.admin}, {@code command.cluster}, {@code
 *       command.connection}: the commands.
 *   <li>{@code server}: sockets and the command pipeline.
 * </ul>
 */
@NullMarked
package io.murmur.redis;

import org.jspecify.annotations.NullMarked;
