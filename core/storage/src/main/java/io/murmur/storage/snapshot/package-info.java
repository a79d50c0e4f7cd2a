/** Creates the snapshots of a node's SSTables, which {@code murmur backup} downloads. */
@NullMarked
package io.murmur.storage.snapshot;

import org.jspecify.annotations.NullMarked;
