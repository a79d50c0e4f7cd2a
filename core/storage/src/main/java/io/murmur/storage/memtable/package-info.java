/**
 * Writes that are in the commit log but not yet in an SSTable.
 *
 * <ul>
 *   <li>{@code Memtables} holds the active {@code Memtable} of a shard and the frozen ones that wait for a flush.
 *   <li>{@code MemtableIndex} finds records by slot and hash. {@code SortedRecords} orders the records of a large slot.
 * </ul>
 */
@NullMarked
package io.murmur.storage.memtable;

import org.jspecify.annotations.NullMarked;
