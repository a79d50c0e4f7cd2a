/**
 * The commit log, which makes writes durable by group commit.
 *
 * <ul>
 *   <li>{@code ShardLog} collects the writes of one shard in a {@code LogBatch}.
 *   <li>{@code CommitLog} appends the batches of all shards with one fsync.
 *   <li>{@code LogFormat} defines the bytes of a segment, and {@code LogReplay} reads the segments at start.
 *   <li>{@code SpareSegments} keeps the files of old segments for reuse.
 * </ul>
 */
@NullMarked
package io.murmur.storage.log;

import org.jspecify.annotations.NullMarked;
