package io.murmur.client;

import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Handshake;
import org.jspecify.annotations.Nullable;

/** Ring that a client routes by, and the cluster that it is of. On the client's loop, where nothing else is said. */
final class KnownRing {

    private volatile @Nullable Ring ring;

    /** The name of the cluster whose ring it is. */
    private String cluster = "";

    /** Returns the newest ring; null while none is known. From any thread. */
    @Nullable
    Ring ring() {
        return ring;
    }

    /** Returns the ring's epoch; 0 while none is known. */
    long epoch() {
        Ring known = ring;
        return known == null ? 0 : known.epoch();
    }

    /** Returns why a node that welcomes like this is none of the cluster whose ring is known; null when it may be. */
    @Nullable
    String objection(Handshake.Welcome welcome) {
        Ring known = ring;
        ClusterId its = welcome.clusterId();
        if (known == null || its == null) {
            return null;
        }
        return known.isOfCluster(its) && cluster.equals(welcome.cluster())
                ? null
                : "'" + welcome.name() + "' is of cluster '" + welcome.cluster() + "' " + its
                        + ", and this client uses '" + cluster + "' " + known.cluster()
                        + "; this address belongs to another cluster now";
    }

    /** Goes by a ring from now on, unless it is older, or of another cluster; returns whether it does. */
    boolean adopt(Ring fresh, Link from, Links links) {
        Ring known = ring;
        if (fresh.epoch() < epoch() || (known != null && !known.isOfCluster(fresh.cluster()))) {
            return false;
        }
        ring = fresh;
        Handshake.Welcome welcome = from.welcome();
        if (known == null && welcome != null) {
            cluster = welcome.cluster();
            // Whoever has welcomed this client before it knew of any cluster may be of another.
            for (Link link : links.all()) {
                Handshake.Welcome said = link.welcome();
                if (said != null && objection(said) != null) {
                    link.hangUp();
                }
            }
        }
        return true;
    }
}
