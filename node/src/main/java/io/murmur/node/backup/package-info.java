/**
 * Backups. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.node.backup.Snapshots}: a node's tables as they were at a moment, for whoever fetches them.
 *   <li>{@link io.murmur.node.backup.BackupFolder}: the folder that keeps backups; {@link io.murmur.node.backup.Backup}: what one of them has.
 *   <li>{@link io.murmur.node.backup.BackupStore}: where its files are, in a {@link io.murmur.node.backup.FolderStore} or a {@link io.murmur.node.backup.BucketStore}.
 *   <li>{@link io.murmur.node.backup.ChangeArchive}: the changes between backups, in {@link io.murmur.node.backup.ChangeSegment}s that a {@link io.murmur.node.backup.ChangeArchiver} writes.
 *   <li>{@link io.murmur.node.backup.EntryWriter}: writes what was kept, or came from elsewhere, to a cluster.
 * </ul>
 */
@NullMarked
package io.murmur.node.backup;

import org.jspecify.annotations.NullMarked;
