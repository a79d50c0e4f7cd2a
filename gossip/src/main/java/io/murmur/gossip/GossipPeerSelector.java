package io.murmur.gossip;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Selects gossip peers round-robin from the live nodes, reshuffling after each pass (SWIM, section 4.3). Every node is
 * contacted within two passes, which bounds the time to detect a network partition.
 */
final class GossipPeerSelector {

    private final RandomGenerator random;
    private final List<Endpoint> order = new ArrayList<>();

    GossipPeerSelector(RandomGenerator random) {
        this.random = random;
    }

    /** Returns the next peer, or null if no node is alive. */
    @Nullable
    Endpoint next(List<Endpoint> live) {
        Endpoint next = nextInOrder();
        if (next == null) {
            order.addAll(live);
            Collections.shuffle(order, random);
            next = nextInOrder();
        }
        return next;
    }

    private @Nullable Endpoint nextInOrder() {
        while (!order.isEmpty()) {
            Endpoint next = order.removeLast();
            if (next.isAlive() && !next.isRemoved()) {
                return next;
            }
        }
        return null;
    }
}
