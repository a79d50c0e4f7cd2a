/**
 * Background jobs that write SSTables, and the rules for which cells they drop.
 * <ul>
 *   <li>{@code Flush} writes a frozen memtable as an SSTable.
 *   <li>{@code CompactionStrategy} selects SSTables by size tier, and runs one {@code Compaction} at a time.
 *   <li>{@code Garbage} selects SSTables in which many bytes are dead.
 *   <li>{@code TombstonePurge} decides which tombstones and expired cells can be dropped. {@code RangeTombstoneIndex}
 *       tracks the version up to which each cache has been cleared.
 * </ul>
 */
@NullMarked
package io.murmur.storage.compaction;

import org.jspecify.annotations.NullMarked;
