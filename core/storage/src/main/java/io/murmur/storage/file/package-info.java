/**
 * File access.
 *
 * <ul>
 *   <li>{@code FileDisk} implements the {@code Disk} interface on a locked directory.
 *   <li>{@code ChecksummedFile} is a small checksummed file that is replaced atomically. {@code DiskFiles} reads whole
 *       files and checks format versions.
 *   <li>{@code Quarantine} moves damaged files aside.
 * </ul>
 */
@NullMarked
package io.murmur.storage.file;

import org.jspecify.annotations.NullMarked;
