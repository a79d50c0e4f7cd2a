/**
 * Redis' commands on keys and what they hold. What each makes of a value is a pure function; around it one class of commands reads the words of a
 * request, asks the {@link io.murmur.node.redis.Keyspace}, and answers.
 *
 * <ul>
 *   <li>{@link io.murmur.node.redis.command.StringCommands}: GET, SET, INCR, APPEND and the like, over {@link
 *       io.murmur.node.redis.command.StringChanges}, {@link io.murmur.node.redis.command.LongDouble} and {@link
 *       io.murmur.node.redis.command.CommonSubsequence}.
 *   <li>{@link io.murmur.node.redis.command.BitCommands}: SETBIT, BITCOUNT, BITFIELD and the like, over {@link
 *       io.murmur.node.redis.command.Bits} and {@link io.murmur.node.redis.command.BitField}.
 *   <li>{@link io.murmur.node.redis.command.HashCommands}, {@link io.murmur.node.redis.command.SetCommands}, {@link
 *       io.murmur.node.redis.command.SortedSetCommands}, {@link io.murmur.node.redis.command.ListCommands}: collections, each a {@link
 *       io.murmur.node.redis.command.HeldCollection} under {@link io.murmur.node.redis.command.CollectionKeys}; {@link
 *       io.murmur.node.redis.command.BlockingCommands}: BLPOP and its like, which wait for one.
 *   <li>{@link io.murmur.node.redis.command.ExpiryCommands}: EXPIRE, TTL and the like, over {@link
 *       io.murmur.node.redis.command.ExpiryChanges}; {@link io.murmur.node.redis.command.Lifetime}: when what is written expires.
 *   <li>{@link io.murmur.node.redis.command.KeyCommands}: DEL, RENAME, COPY and the like; {@link
 *       io.murmur.node.redis.command.DumpCommands}: DUMP and RESTORE, in the form that {@link io.murmur.node.redis.dump.DumpPayload} has.
 *   <li>{@link io.murmur.node.redis.command.SortCommands}: SORT, over {@link io.murmur.node.redis.command.SortOptions}.
 *   <li>{@link io.murmur.node.redis.command.ScanCommands}: SCAN, KEYS, DBSIZE and the like, over {@link
 *       io.murmur.node.redis.command.Walk} through the slots, {@link io.murmur.node.redis.command.Glob}, {@link
 *       io.murmur.node.redis.command.Cursor} and {@link io.murmur.node.redis.command.Bookmarks}.
 * </ul>
 */
@NullMarked
package io.murmur.node.redis.command;

import org.jspecify.annotations.NullMarked;
