package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the other side of a handshake belongs to this node's cluster, and remembers for a short time if it
 * belongs to another cluster with the same name. Thread-safe.
 */
public final class ClusterCheck {

    /** How long a conflict is reported. A rejected node reconnects at least twice a second, which renews it. */
    private static final Duration CONFLICT_TTL = Duration.ofSeconds(10);

    private record Conflict(String mismatch, long atNanos) {}

    private final String nodeName;
    private final String clusterName;
    private final Supplier<@Nullable Ring> ring;
    private final LongSupplier nanos;
    private volatile @Nullable Conflict lastConflict;

    public ClusterCheck(String nodeName, String clusterName, Supplier<@Nullable Ring> ring, LongSupplier nanos) {
        this.nodeName = nodeName;
        this.clusterName = clusterName;
        this.ring = ring;
        this.nanos = nanos;
    }

    /**
     * Describes a cluster mismatch, or returns null if there is none. Both sides log the message, so it must make sense
     * on either.
     *
     * @param name the remote cluster name
     * @param id the remote cluster id, or null if the remote side has no ring
     * @param node the remote node, or null for a client
     */
    public @Nullable String mismatch(String name, @Nullable ClusterId id, @Nullable NodeId node) {
        Ring currentRing = ring.get();
        boolean isOther = currentRing != null && id != null && node != null && !currentRing.belongsTo(id);
        boolean hasSameName = name.equals(clusterName);
        if (hasSameName && !isOther) {
            return null;
        }
        String mismatch = "'" + nodeName + "'" + rejectingSide(clusterName)
                + (currentRing == null ? "" : " " + currentRing.cluster()) + rejectedSide(name)
                + (id == null ? "" : " " + id)
                + "; correct 'cluster' or the seed addresses, or start with an empty data directory to join the"
                + " other cluster";
        if (hasSameName) {
            lastConflict = new Conflict(mismatch, nanos.getAsLong());
        }
        return mismatch;
    }

    /**
     * Handles the {@link #mismatch} that ended an outbound connection. The handshake format cannot change, and has the
     * remote cluster name only in this text.
     */
    public void onRejected(String mismatch) {
        if (mismatch.contains(rejectingSide(clusterName)) && mismatch.contains(rejectedSide(clusterName))) {
            lastConflict = new Conflict(mismatch, nanos.getAsLong());
        }
    }

    private static String rejectingSide(String cluster) {
        return " belongs to cluster '" + cluster + "'";
    }

    private static String rejectedSide(String cluster) {
        return ", the other side to cluster '" + cluster + "'";
    }

    /** Describes a recent contact with another cluster of the same name, or returns null if there was none. */
    public @Nullable String conflict() {
        Conflict last = lastConflict;
        return last == null || nanos.getAsLong() - last.atNanos() >= CONFLICT_TTL.toNanos()
                ? null
                : "two clusters have the same name: " + last.mismatch();
    }
}
