package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Disagreement between the owners that a read needs.
 *
 * @param cell the greatest one
 * @param holders owners that hold it, so that it counts: too few for the level
 * @param stale owners that hold a lesser one: with the others enough
 * @param lost owners that cannot be counted on
 * @param refusal what one of them said
 */
record Disagreement(
        ReadCall call,
        Cell cell,
        int holders,
        int stale,
        int lost,
        @Nullable Failure refusal) {}
