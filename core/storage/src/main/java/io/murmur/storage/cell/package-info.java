/**
 * Representations of cells that the memtables, the row cache and the SSTables share.
 *
 * <ul>
 *   <li>{@code PackedCells} packs a key and its cell into one byte array.
 *   <li>{@code TombstoneTimes} samples when tombstones and expiring cells can be purged.
 *   <li>{@code Timestamps} compares unsigned timestamps.
 * </ul>
 */
@NullMarked
package io.murmur.storage.cell;

import org.jspecify.annotations.NullMarked;
