/**
 * Finds hot and contended keys in bounded time and memory. Each shard has a {@link HotKeySketch}, which counts the
 * events that an {@link AdaptiveSampler} selects in {@link TopKeys} tables.
 */
@NullMarked
package io.murmur.model.sketch;

import org.jspecify.annotations.NullMarked;
