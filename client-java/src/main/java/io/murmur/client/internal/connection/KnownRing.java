package io.murmur.client.internal.connection;

import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Handshake;
import org.jspecify.annotations.Nullable;

/**
 * Holds the ring that the client routes by, and the identity of its cluster. Confined to the client's event loop unless
 * noted otherwise.
 */
final class KnownRing {

    private volatile @Nullable Ring ring;

    /** The cluster's name. */
    private String cluster = "";

    /** Returns the newest known ring, or null if there is none yet. Thread-safe. */
    @Nullable
    Ring ring() {
        return ring;
    }

    /** Returns the ring's epoch; 0 while none is known. */
    long epoch() {
        Ring known = ring;
        return known == null ? 0 : known.epoch();
    }

    /** Returns an error message if the handshake shows that the node belongs to another cluster; otherwise null. */
    @Nullable
    String rejectionReason(Handshake.Welcome welcome) {
        Ring known = ring;
        ClusterId nodeCluster = welcome.clusterId();
        if (known == null || nodeCluster == null) {
            return null;
        }
        return known.belongsTo(nodeCluster) && cluster.equals(welcome.cluster())
                ? null
                : "'" + welcome.name() + "' belongs to cluster '" + welcome.cluster() + "' " + nodeCluster
                        + ", but this client uses '" + cluster + "' " + known.cluster()
                        + "; this address belongs to another cluster now";
    }

    /** Switches to a ring unless it is older or belongs to another cluster, and returns whether it did. */
    boolean adopt(Ring newRing, Link from, Links links) {
        Ring known = ring;
        if (newRing.epoch() < epoch() || (known != null && !known.belongsTo(newRing.cluster()))) {
            return false;
        }
        ring = newRing;
        Handshake.Welcome welcome = from.welcome();
        if (known == null && welcome != null) {
            cluster = welcome.cluster();
            // Nodes that were connected before the first ring arrived may belong to another cluster.
            for (Link link : links.all()) {
                Handshake.Welcome linkWelcome = link.welcome();
                if (linkWelcome != null && rejectionReason(linkWelcome) != null) {
                    link.disconnect();
                }
            }
        }
        return true;
    }
}
