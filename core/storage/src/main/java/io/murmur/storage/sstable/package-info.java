/**
 * Immutable sorted tables in MapDB files. This is the only package that uses MapDB.
 *
 * <ul>
 *   <li>{@code SsTableSet} holds the live tables, and {@code Manifest} lists them on disk. {@code SavedFile} describes
 *       a file that is linked for a backup.
 *   <li>{@code SsTable} reads one table through a {@code RowCursor}, and {@code MergingIterator} reads several as one.
 *       {@code SsTableReads} runs the reads of a shard in the background.
 *   <li>{@code SsTableWriter} writes a table through {@code SsTableImage} and {@code PagedVolume}. {@code
 *       RowSerializer}, {@code SsTableKey} and {@code LargeCells} encode the rows.
 *   <li>{@code ChecksummedStore} adds a checksum to each record, and verifies it. {@code SourceVolume} reads a file
 *       that is not mapped.
 *   <li>{@code SsTableMetadata} is the file beside a table, with its {@code BlockedBloomFilter} and
 *       {@code SsTableCaches}.
 *   <li>{@code Scrub} verifies whole files in the background. {@code DamageHandler} removes a table that is found
 *       damaged.
 * </ul>
 */
@NullMarked
package io.murmur.storage.sstable;

import org.jspecify.annotations.NullMarked;
