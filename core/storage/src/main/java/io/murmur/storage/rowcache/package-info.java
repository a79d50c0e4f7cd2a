/**
 * The off-heap cache of recently used cells, one for each shard.
 *
 * <ul>
 *   <li>{@code RowCache} implements the S3-FIFO eviction policy.
 *   <li>{@code RowCacheIndex} finds rows by key. {@code Rows} stores them in {@code Slabs} of direct memory.
 * </ul>
 */
@NullMarked
package io.murmur.storage.rowcache;

import org.jspecify.annotations.NullMarked;
