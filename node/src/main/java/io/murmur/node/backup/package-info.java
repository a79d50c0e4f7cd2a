/**
 * Backups and point-in-time recovery.
 * <ul>
 *   <li>{@link io.murmur.node.backup.Snapshots}: creates the snapshot of a node's SSTables that a backup downloads.
 *   <li>{@link io.murmur.node.backup.BackupRepository}: stores backups, each described by a
 *       {@link io.murmur.node.backup.Backup} manifest.
 *   <li>{@link io.murmur.node.backup.BackupStore}: file access, implemented by
 *       {@link io.murmur.node.backup.FolderStore} and {@link io.murmur.node.backup.BucketStore}.
 *   <li>{@link io.murmur.node.backup.ChangeArchive}: the changes between backups, in
 *       {@link io.murmur.node.backup.ChangeSegment}s that a {@link io.murmur.node.backup.ChangeArchiver} writes.
 *   <li>{@link io.murmur.node.backup.BulkEntryWriter}: writes restored or imported entries to a cluster.
 * </ul>
 */
@NullMarked
package io.murmur.node.backup;

import org.jspecify.annotations.NullMarked;
