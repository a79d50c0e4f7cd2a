/**
 * Durable state of each slot: its purge boundary, and whether it has lost data and must be rebuilt.
 * {@code SlotMetadata} holds the state, and {@code SlotMetadataWriter} writes it in the background.
 */
@NullMarked
package io.murmur.storage.slot;

import org.jspecify.annotations.NullMarked;
