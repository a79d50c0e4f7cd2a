/**
 * Redis' commands on keys and what they hold. What each makes of a value is a pure function; around it one class of commands reads the words of a
 * request, asks the {@link io.murmur.redis.keyspace.Keyspace}, and answers.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.command.data.StringCommands}: GET, SET, INCR, APPEND and the like, over {@link
 *       io.murmur.redis.command.data.StringChanges}, {@link io.murmur.redis.command.data.LongDouble} and {@link
 *       io.murmur.redis.command.data.CommonSubsequence}.
 *   <li>{@link io.murmur.redis.command.data.BitCommands}: SETBIT, BITCOUNT, BITFIELD and the like, over {@link
 *       io.murmur.redis.command.data.Bits} and {@link io.murmur.redis.command.data.BitField}.
 *   <li>{@link io.murmur.redis.command.data.HashCommands}, {@link io.murmur.redis.command.data.SetCommands}, {@link
 *       io.murmur.redis.command.data.SortedSetCommands}, {@link io.murmur.redis.command.data.ListCommands}: collections, each a {@link
 *       io.murmur.redis.value.HeldCollection} under {@link io.murmur.redis.command.data.CollectionKeys}; {@link
 *       io.murmur.redis.command.data.BlockingCommands}: BLPOP and its like, which wait for one.
 *   <li>{@link io.murmur.redis.command.data.ExpiryCommands}: EXPIRE, TTL and the like, over {@link
 *       io.murmur.redis.command.data.ExpiryChanges}; {@link io.murmur.redis.command.data.Lifetime}: when what is written expires.
 *   <li>{@link io.murmur.redis.command.data.KeyCommands}: DEL, RENAME, COPY and the like; {@link
 *       io.murmur.redis.command.data.DumpCommands}: DUMP and RESTORE, in the form that {@link io.murmur.redis.rdb.DumpPayload} has.
 *   <li>{@link io.murmur.redis.command.data.SortCommands}: SORT, over {@link io.murmur.redis.command.data.SortOptions}.
 *   <li>{@link io.murmur.redis.command.data.ScanCommands}: SCAN, KEYS, DBSIZE and the like, over {@link
 *       io.murmur.redis.command.data.Walk} through the slots, {@link io.murmur.redis.resp.Glob}, {@link
 *       io.murmur.redis.command.data.Cursor} and {@link io.murmur.redis.command.data.Bookmarks}.
 * </ul>
 */
@NullMarked
package io.murmur.redis.command.data;

import org.jspecify.annotations.NullMarked;
