package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The result of a read whose replicas disagree, and the input of a read repair. Sets of replicas are bit masks.
 *
 * @param cell the newest cell found
 * @param holders the replicas that hold this cell and count towards the level; too few on their own
 * @param stale the replicas with an older cell; together with {@code holders} they meet the level
 * @param failed the replicas that are down or rejected the read
 * @param rejection the rejection from one of those replicas, or null
 */
record DigestMismatch(
        ReadCall call,
        Cell cell,
        int holders,
        int stale,
        int failed,
        @Nullable Failure rejection) {}
