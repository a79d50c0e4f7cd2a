/**
 * Reads the files of cluster version 7, in data directories and in backups. Backups of version 6 have the same SSTables.
 * Nothing is written in these formats.
 */
@NullMarked
package io.murmur.storage.legacy;

import org.jspecify.annotations.NullMarked;
