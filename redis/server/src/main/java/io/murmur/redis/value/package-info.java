/**
 * Redis' data types, each encoded in a single cell. {@link io.murmur.redis.value.RedisCollection} is the base class of
 * {@link io.murmur.redis.value.HashFields}, {@link io.murmur.redis.value.ElementList},
 * {@link io.murmur.redis.value.MemberSet} and {@link io.murmur.redis.value.ScoredMembers}, and
 * {@link io.murmur.redis.value.ExpiringElements} adds a TTL for each field or member.
 * {@link io.murmur.redis.value.ValueType} names the type of a cell, and {@link io.murmur.redis.value.RdbValueConverter}
 * converts to and from dump files.
 */
@NullMarked
package io.murmur.redis.value;

import org.jspecify.annotations.NullMarked;
