package io.murmur.protocol;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.stream.IntStream;

/** Rewrites replies for clients that use an older protocol version than the cluster's. Thread-safe. */
public final class OlderClients {

    private OlderClients() {}

    /** Returns {@code reply} in a form that a client of the given protocol version can read. */
    public static ClientReply adapt(ClientReply reply, int protocol) {
        if (reply instanceof ClientReply.RingReply m && m.ring().version() > protocol) {
            return new ClientReply.RingReply(
                    m.id(), m.epoch(), adapt(m.ring(), protocol), m.wallMillis(), m.leadMillis());
        }
        return reply;
    }

    /** Keeps only what clients use. They route by the current owners, so they need no transition. */
    private static Ring adapt(Ring ring, int protocol) {
        List<List<NodeId>> owners =
                IntStream.range(0, ring.partitions()).mapToObj(ring::owners).toList();
        return new Ring(ring.epoch(), ring.partitions(), ring.replicas(), ring.members(), owners)
                .withVersion(protocol)
                .withCluster(ring.cluster())
                .withCaches(ring.caches().values(), ring.closed())
                .withFixedSettings(ring.fixedSettings());
    }
}
