/**
 * The Redis wire protocol, RESP2 and RESP3.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.resp.RequestDecoder} parses bytes into {@link io.murmur.redis.resp.CommandRequest}s.
 *       {@link io.murmur.redis.resp.RequestQueue} looks ahead for keys to prefetch, and
 *       {@link io.murmur.redis.resp.RequestStream} charges large requests to a memory budget.
 *   <li>{@link io.murmur.redis.resp.ReplyWriter} encodes a {@link io.murmur.redis.resp.Reply} in either protocol
 *       version.
 *   <li>{@link io.murmur.redis.resp.CommandException} is an error reply as an exception.
 *       {@link io.murmur.redis.resp.ClusterErrors} and {@link io.murmur.redis.resp.SessionErrors} hold the error texts
 *       that clients act on.
 * </ul>
 */
@NullMarked
package io.murmur.redis.resp;

import org.jspecify.annotations.NullMarked;
