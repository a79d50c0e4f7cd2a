package io.murmur.protocol;

import io.murmur.model.ring.ClusterId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Claim that a node shows when it greets another, beside its id: by this a node of another cluster is told from one of the own, and a copy of a
 * node's data folder from the node.
 *
 * <p>Each life of a node has a number, its generation. A data folder keeps those that were lived on it, so it shows whether it has seen the
 * newest life that others know of: a copy that was made before has not.
 *
 * @param cluster whose ring the node has, null while it has none
 * @param address {@code host:port} where the node is reached
 * @param generation of the present life, as gossip reports it
 * @param former generations of the lives before on the same data folder, the newest last; at most {@link #MAX_FORMER}
 * @param closed the newest of them that ended in order, after which the folder may have moved; 0 when none did
 */
public record IdentityClaim(
        @Nullable ClusterId cluster, String address, long generation, List<Long> former, long closed) {

    /** So many former lives are told at most: a greeting is short. */
    public static final int MAX_FORMER = 100;

    /** The longest address, in bytes of UTF-8. */
    public static final int MAX_ADDRESS_BYTES = 255 + 6;

    public IdentityClaim {
        former = List.copyOf(former);
        if (former.size() > MAX_FORMER) {
            throw new IllegalArgumentException("at most " + MAX_FORMER + " former lives are told: " + former.size());
        }
    }
}
