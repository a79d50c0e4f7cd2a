package io.murmur.protocol;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.ring.ClusterId;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The evidence that a node sends in its handshake, with which peers detect nodes of other clusters and copied data
 * directories.
 *
 * <p>Each run of a node has a generation number, which is recorded in its data directory. A stale copy of the directory
 * lacks the latest generation that the peers know.
 *
 * @param cluster the node's cluster, or null if it has no ring yet
 * @param address the node's address as {@code host:port}
 * @param generation the current generation, as in gossip
 * @param previousGenerations the previous generations of this data directory, oldest first; at most
 *     {@link #MAX_PREVIOUS_GENERATIONS}
 * @param lastCleanGeneration the latest generation that shut down cleanly, after which the directory may have been
 *     moved; 0 if none
 */
public record IdentityClaim(
        @Nullable ClusterId cluster,
        @Max(IdentityClaim.MAX_ADDRESS_BYTES) String address,
        long generation,
        @Size(IdentityClaim.MAX_PREVIOUS_GENERATIONS) List<Long> previousGenerations,
        long lastCleanGeneration) {

    /** Maximum number of previous generations, which keeps the handshake small. */
    public static final int MAX_PREVIOUS_GENERATIONS = 100;

    /** The longest address, in bytes of UTF-8. */
    public static final int MAX_ADDRESS_BYTES = 255 + 6;

    public IdentityClaim {
        previousGenerations = List.copyOf(previousGenerations);
        checkArgument(
                previousGenerations.size() <= MAX_PREVIOUS_GENERATIONS,
                "more than %s previous generations: %s",
                MAX_PREVIOUS_GENERATIONS,
                previousGenerations.size());
    }
}
