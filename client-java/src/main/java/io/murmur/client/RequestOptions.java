package io.murmur.client;

import io.murmur.client.internal.options.DefaultRequestOptions;
import java.time.Duration;

/**
 * Overrides the defaults for one operation, as in {@code RequestOptions.defaults().consistency(ONE).ttl(ttl)}. An
 * operation throws {@link IllegalArgumentException} if it is given an option that does not apply to it.
 *
 * <p>Immutable and thread-safe: each setter returns a modified copy. Applications must not implement this interface.
 */
public interface RequestOptions {

    /** The maximum of every timeout in this API: 30 minutes. */
    Duration MAX_TIMEOUT = Duration.ofMinutes(30);

    /** Returns the options with nothing set. */
    static RequestOptions defaults() {
        return DefaultRequestOptions.DEFAULTS;
    }

    /** Sets the consistency level, instead of the cache's default level. */
    RequestOptions consistency(ConsistencyLevel level);

    /**
     * Sets the time to live (TTL) of stored values, instead of the cache's default TTL.
     *
     * @param ttl from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the argument is out of range
     */
    RequestOptions ttl(Duration ttl);

    /** Stores values without expiry, regardless of the cache's default TTL. Replaces an earlier {@link #ttl}. */
    RequestOptions noExpiry();

    /**
     * Sets the tags of stored values, for {@link Cache#invalidateTag}. Replaces any tags set earlier. Without tags, a
     * put removes the entry's previous tags, and an atomic operation keeps them.
     *
     * <p>A write with tags first reads each tag from a majority of replicas. A later asynchronous request can
     * therefore overtake it. Tags count towards the size limit of the value.
     *
     * @param tags at most 16 distinct tags, each of 1 to 255 bytes in UTF-8
     * @throws IllegalArgumentException if a tag is invalid or there are too many
     */
    RequestOptions tags(String... tags);

    /**
     * Gives stored values the cache's default TTL, or no expiry if it has none. Use it with atomic operations, which
     * otherwise keep the current expiry time. Replaces an earlier {@link #ttl}.
     */
    RequestOptions defaultTtl();

    /**
     * Sets the total timeout including retries, instead of {@link MurmurClient.Builder#requestTimeout}.
     *
     * @param timeout from 1 ms to 30 minutes
     * @throws IllegalArgumentException if the argument is out of range
     */
    RequestOptions timeout(Duration timeout);

    /**
     * Lets a write succeed when too few replicas are reachable for its level (Dynamo's sloppy quorum). For each
     * unreachable replica, a fallback node stores the write durably as a hint, acknowledges it, and delivers it when
     * the replica returns. {@link WriteResult#hintedAcks} counts these acknowledgements. At region-aware levels, the
     * fallback node must be in the replica's region.
     *
     * <p>Reads do not query fallback nodes. Until the hints are delivered, even a read at QUORUM or ALL may miss the
     * write.
     */
    RequestOptions sloppyQuorum();

    /**
     * Records a {@link RequestTrace} of a single-key operation. The trace is attached to the result or the
     * {@link MurmurException}, and describes the last attempt that got a reply.
     */
    RequestOptions traced();
}
